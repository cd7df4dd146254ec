/**
 * `compile.mjs FOLDER FILE...` compiles the files into `FOLDER/out` with the compiler that is installed there, and prints their errors as JSON.
 * Unlike `tsc`, it also checks the types if one of the files has a syntax error.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'

const [folder, ...files] = process.argv.slice(2)
const ts = createRequire(join(folder, 'compile.js'))('typescript')
const compilerOptions = {
  strict: true,
  checkJs: true,
  target: 'ES2022',
  lib: ['ES2023', 'ESNext.Disposable', 'DOM'],
  module: 'NodeNext',
  types: ['node'],
  skipLibCheck: true,
  experimentalDecorators: true,
  rewriteRelativeImportExtensions: true,
  outDir: 'out',
  rootDir: '.',
}
const { options, fileNames } = ts.parseJsonConfigFileContent({ compilerOptions, files }, ts.sys, folder)
const program = ts.createProgram(fileNames, options)
const errors = files.flatMap((file) => {
  const source = program.getSourceFile(join(folder, file))
  return [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)].map(
    ({ code, messageText }) => ({ file, code, message: ts.flattenDiagnosticMessageText(messageText, ' ') }),
  )
})
program.emit()
process.stdout.write(JSON.stringify(errors))
