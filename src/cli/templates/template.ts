/**
 * The interface of the project templates of `nitrostate new`, and the files that all of them generate. Templates return
 * their files as strings, so nothing has to be copied into `dist`.
 */

/** File contents by path. */
export type Files = Readonly<Record<string, string>>

/** The project to generate. */
export interface Project {
  /** The service's name. It has only letters, digits and dashes, so it needs no escaping in code. */
  readonly name: string
  /** The extension of source files. */
  readonly language: 'ts' | 'js'
}

/** One kind of project. Its entry point is `src/main`. */
export interface Template {
  /** Its own part of `nitrostate.json`. */
  readonly settings: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly sources: (project: Project) => Files
  /** The `nitrostate` arguments that are suggested once the service is running. */
  readonly next: (name: string) => string
}

/** Node runs TypeScript by stripping the types, so only erasable syntax may be used. */
const compilerOptions = {
  target: 'es2023',
  module: 'nodenext',
  types: ['node'],
  strict: true,
  skipLibCheck: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  erasableSyntaxOnly: true,
  verbatimModuleSyntax: true,
}

/** By default a jsconfig.json also checks the JavaScript of packages without types, and reports their errors as the project's. */
const javaScriptOptions = { checkJs: true, maxNodeModuleJsDepth: 0 }

const json = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`

/** All files of a project. */
export function filesOf({ settings, dependencies, sources }: Template, project: Project): Files {
  const main = `src/main.${project.language}`
  return {
    'package.json': json({
      name: project.name,
      version: '0.1.0',
      private: true,
      type: 'module',
      main,
      scripts: { start: `node ${main}`, test: 'node --test' },
      dependencies,
      devDependencies: { '@types/node': '^26.0.0' },
    }),
    'nitrostate.json': json({ ...settings, autoRollback: true, env: { NODE_ENV: 'production' } }),
    ...(project.language === 'ts'
      ? { 'tsconfig.json': json({ compilerOptions }) }
      : { 'jsconfig.json': json({ compilerOptions: { ...compilerOptions, ...javaScriptOptions } }) }),
    '.gitignore': 'node_modules\n.env\n',
    ...sources(project),
  }
}
