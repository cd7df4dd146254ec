/** What a template is, and the files that all have. A template returns files as text, so nothing has to be copied into `dist`. */

/** Texts by their paths. */
export type Files = Readonly<Record<string, string>>

/** What is to be written. */
export interface Project {
  /** A name of a service: letters, digits and dashes, so it can stand in code as it is. */
  readonly name: string
  /** The ending of source files. */
  readonly language: 'ts' | 'js'
}

/** One kind of project. It starts with `src/main`. */
export interface Template {
  /** The content of `nitrostate.json`. */
  readonly settings: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly sources: (project: Project) => Files
  /** What to type when it runs, after the name of the program. */
  readonly next: (name: string) => string
}

/** Node runs TypeScript by leaving the types out, so nothing else of it may be used. */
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
      devDependencies: { '@types/node': project.language === 'ts' ? '^22.18.0' : '^20.19.0' },
    }),
    'nitrostate.json': json(settings),
    ...(project.language === 'ts'
      ? { 'tsconfig.json': json({ compilerOptions }) }
      : { 'jsconfig.json': json({ compilerOptions: { ...compilerOptions, ...javaScriptOptions } }) }),
    '.gitignore': 'node_modules\n.env\n',
    ...sources(project),
  }
}
