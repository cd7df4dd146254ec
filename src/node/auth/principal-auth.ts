/**
 * Implements the `Auth` interface on behalf of one principal: user management, and queries about identities and
 * permissions.
 */
import type { Principal } from '../../../execution/index.ts'
import { checkLocalRequest, namespaceKeyRules } from '../../api/codec.ts'
import type { Access, Auth, Engine, Identified, NamespaceKeyOptions, RequestOptions, Shown } from '../../api/index.ts'
import { EngineAuth } from '../../store/index.ts'
import type { CredentialMaker } from '../../store/index.ts'
import type { Rights } from './rights.ts'

/** The auth of one principal. */
export class PrincipalAuth extends EngineAuth implements Auth {
  private readonly rights: Rights
  private readonly principal: () => Principal | 'owner'

  constructor(rights: Rights, principal: () => Principal | 'owner', engine: Engine, maker: CredentialMaker) {
    super(engine, maker)
    this.rights = rights
    this.principal = principal
  }

  async who(shown: Shown, options?: RequestOptions): Promise<Identified> {
    checkLocalRequest(options, 'who')
    return this.rights.who(this.principal(), shown)
  }

  async allows(user: string, access: Access, key: string | Uint8Array, options?: RequestOptions): Promise<boolean> {
    checkLocalRequest(options, 'allows')
    return this.rights.allows(this.principal(), user, access, key)
  }

  async namespaceKey(namespace: string, options?: NamespaceKeyOptions): Promise<Uint8Array> {
    namespaceKeyRules.check(options, 'namespaceKey')
    options?.signal?.throwIfAborted()
    return this.rights.namespaceKey(this.principal(), namespace, options?.earlier)
  }
}
