/** Chooses the format of a configuration file, and reads it. Parsers other than that of JSON are loaded on demand. */
import { NitroError } from '../../../../../base/index.ts'
import { parseJsonSettings } from '../../../../text/json-settings.ts'
import { parseJson } from '../../codecs/json.ts'
import { isJson } from '../../codecs/texts.ts'
import { deepMerge, isBranch } from '../merge.ts'
import type { Layer, SourcePorts } from '../source.ts'
import { hasFields } from '../variable-names.ts'
import { variablesLayer } from '../variables.ts'

export const formats = ['json', 'yaml', 'toml', 'env'] as const
export type Format = (typeof formats)[number]

export interface ConfigFile {
  readonly path: string
  readonly format: Format
  /** The prefix of the variables in an `env` file. */
  readonly prefix: string
  readonly optional: boolean
}

export function formatOf(path: string): Format {
  if (/\.ya?ml$/i.test(path)) return 'yaml'
  if (/\.toml$/i.test(path)) return 'toml'
  return /\.env(?:rc|[._-][\w.-]+)?$/i.test(path) && !/\.jsonc?$/i.test(path) ? 'env' : 'json'
}

/** Throws `InvalidArgument`. Its message names the line but does not quote it, because it may hold a secret. */
export async function layerOf(
  content: string,
  { path, format, prefix }: ConfigFile,
  ports: SourcePorts,
): Promise<Layer> {
  const text = content.replaceAll(/\r\n?/g, '\n')
  // JSON is read as such, whatever the name of its file.
  switch (isJson(text) ? 'json' : format) {
    case 'json':
      return valuesLayer(parseJsonSettings(text, parseJson))
    case 'yaml':
      return valuesLayer((await import('./yaml.ts')).readYaml(text, path))
    case 'toml':
      return valuesLayer((await import('./toml.ts')).readToml(text))
    case 'env': {
      const variables = (await import('./dotenv.ts')).readDotenv(text, path)
      return variablesLayer(variables, { prefix, isOpen: prefix !== '' || !hasFields(ports.schema) }, ports)
    }
  }
}

function valuesLayer(values: unknown): Layer {
  if (isBranch(values)) return (below) => deepMerge(below, values)
  throw new NitroError('InvalidArgument', 'it must be an object such as { "port": 8080 }')
}
