/**
 * Generates the CLI's completion scripts for bash, zsh and fish. The command tree is embedded in each script. For names
 * of services, endpoints, their flags and environments, the script runs `nitrostate __complete` with the words typed so
 * far.
 */

/** The static completions of one command. The path of `member add` is `/member/add`. */
export interface CommandCompletions {
  readonly path: string
  readonly words: readonly string[]
  /** Options with a fixed set of values, such as `-o` and `--output` with `table`, `json` and so on. */
  readonly choices: readonly (readonly [flags: readonly string[], words: readonly string[]])[]
  /** Whether `nitrostate __complete` has further candidates. */
  readonly isDynamic: boolean
}

/** The command tree, and the options with a value that may precede a command. */
export interface Tree {
  readonly commands: readonly CommandCompletions[]
  readonly leading: readonly string[]
}

export const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const

const pathsOf = (commands: readonly CommandCompletions[]): readonly string[] =>
  commands.flatMap(({ path }) => (path === '' ? [] : [path]))
const quoted = (words: readonly string[], between: string): string => words.map((word) => `'${word}'`).join(between)

/**
 * For each option with choices: the patterns that match the command path and the word before the cursor, and the
 * choices.
 */
function choicesOf(commands: readonly CommandCompletions[]): readonly (readonly [readonly string[], string])[] {
  return commands.flatMap(({ path, choices }) =>
    choices.map(([flags, words]) => [flags.map((flag) => `${path} ${flag}`), words.join(' ')] as const),
  )
}

/** The shell function that bash and zsh share. It prints the words that may follow its arguments. */
function wordsFunction({ commands, leading }: Tree): string {
  const dynamicPaths = commands.filter(({ isDynamic: asks }) => asks).map(({ path }) => path)
  return `_nitrostate_words() {
  local word at='' before='' skip=''
  for word in "$@"; do
    before="$word"
    if [ -n "$skip" ]; then skip=''; continue; fi
    case "$at/$word" in
      ${pathsOf(commands).join(' | ')}) at="$at/$word" ;;
      ${leading.map((flag) => `/${flag}`).join(' | ')}) skip=yes ;;
      /-*) ;;
      *) [ -n "$at" ] || at=/call ;;
    esac
  done
  case "$at $before" in
${choicesOf(commands)
  .map(([at, words]) => `    ${quoted(at, ' | ')}) echo '${words}'; return ;;`)
  .join('\n')}
  esac
  [ -z "$skip" ] || return
  case "$at" in
${commands.map(({ path, words }) => `    '${path}') echo '${words.join(' ')}' ;;`).join('\n')}
  esac
  case "$at" in
    ${quoted(dynamicPaths, ' | ')}) nitrostate __complete -- "$@" 2>/dev/null </dev/null ;;
  esac
}`
}

function bashScript(tree: Tree): string {
  return `${wordsFunction(tree)}
_nitrostate() {
  local word glued='' typed=()
  # bash makes words of : and =, as in --endpoints=host:7401
  for word in "\${COMP_WORDS[@]:1:$((COMP_CWORD-1))}"; do
    if [[ \${#typed[@]} -gt 0 && ( -n $glued || $word == [:=] ) ]]; then typed[\${#typed[@]}-1]+=$word; else typed+=("$word"); fi
    if [[ $word == [:=] ]]; then glued=yes; else glued=''; fi
  done
  [[ -z $glued ]] || return 0
  COMPREPLY=($(compgen -W "$(_nitrostate_words "\${typed[@]}")" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _nitrostate nitrostate
`
}

function zshScript(tree: Tree): string {
  return `(( $+functions[compdef] )) || { autoload -Uz compinit; compinit; }
${wordsFunction(tree)}
_nitrostate() {
  compadd -- $(_nitrostate_words "\${(@Q)words[2,CURRENT-1]}") || _files
}
compdef _nitrostate nitrostate
`
}

function fishScript({ commands, leading }: Tree): string {
  // After a word like `member` comes a subcommand, never a file.
  const groups = commands.flatMap(({ path }) => (commands.some((one) => one.path.startsWith(`${path}/`)) ? [path] : []))
  const dynamicPaths = commands.filter(({ isDynamic: asks }) => asks).map(({ path }) => path)
  return `function __nitrostate_words
  set -l typed (commandline -opc)
  set -l at ''
  set -l skip ''
  for word in $typed[2..]
    if test -n "$skip"
      set skip ''
      continue
    end
    switch "$at/$word"
      case ${pathsOf(commands).join(' ')}
        set at "$at/$word"
      case ${leading.map((flag) => `/${flag}`).join(' ')}
        set skip yes
      case '/-*'
      case '*'
        test -n "$at"; or set at /call
    end
  end
  switch "$at $typed[-1]"
${choicesOf(commands)
  .map(([at, words]) => `    case ${quoted(at, ' ')}\n      printf '%s\\n' ${words}\n      return`)
  .join('\n')}
  end
  if test -n "$skip"
    __fish_complete_path (commandline -ct)
    return
  end
  switch "$at"
${commands.map(({ path, words }) => `    case '${path}'\n      printf '%s\\n' ${words.join(' ')}`).join('\n')}
  end
  switch "$at"
    case ${quoted(dynamicPaths, ' ')}
      set -l asked (nitrostate __complete -- $typed[2..] 2>/dev/null </dev/null)
      printf '%s\\n' $asked
      test "$at" != /call -o (count $asked) -gt 0; or __fish_complete_path (commandline -ct)
    case ${quoted(groups, ' ')}
    case '*'
      __fish_complete_path (commandline -ct)
  end
end
complete -c nitrostate -f -a '(__nitrostate_words)'
`
}
