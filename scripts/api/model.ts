/** The public API of a package as plain data, which `read.ts` produces and `pages.ts` turns into Markdown. */

/** One declaration. A name has several if it is overloaded, or is both a type and a value. */
export interface Declaration {
  /** For a class or an interface, this is only the part before its members. */
  readonly signature: string
  readonly comment: string
  /** The ids of the symbols that the signature names. */
  readonly uses: readonly number[]
}

/** A public member of a class or an interface. Each overload counts as a member. */
export interface Member extends Declaration {
  readonly name: string
  readonly isProperty: boolean
}

export interface ApiSymbol {
  readonly id: number
  readonly name: string
  readonly kind: 'function' | 'class' | 'constant' | 'type'
  readonly declarations: readonly Declaration[]
  readonly members: readonly Member[]
}

export interface Export {
  readonly id: number
  readonly name: string
  /** Set if the entry point has a separate file for browsers, and only one of its two files has this export. */
  readonly only: 'Node' | 'browsers' | undefined
}

export interface EntryPoint {
  /** What a program imports, such as `nitrostate/service`. */
  readonly specifier: string
  readonly comment: string
  readonly exports: readonly Export[]
  /** The symbols that its page describes: its exports and the types that they use, except for those that another page has. */
  readonly symbols: readonly ApiSymbol[]
}
