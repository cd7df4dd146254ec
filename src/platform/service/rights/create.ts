/**
 * Authorizes incoming service calls against the cluster's permissions, and caches the decision for each caller and
 * endpoint.
 */
import { NitroError, isNitroError, latin1, messageOf, utf8 } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'
import type { Shown } from '../wire/arrival.ts'
import { callKey } from './permission.ts'
import { Question } from './question.ts'
import type { Rights } from './rights.ts'
import { askTimeoutMs, verdictOn } from './verdict.ts'
import type { AskCluster, Verdict } from './verdict.ts'

export interface RightsOptions {
  /** The `auth` API of the app's node or client. */
  readonly auth: AskCluster
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly namespace: string
  /** The user of the app's identity; undefined if it has none. */
  readonly user: string | undefined
  /** Receives a warning when permissions can't be checked. */
  readonly logger: Logger
  /** Returns the key that a caller must be allowed to read. Default: the endpoint's call permission key. */
  readonly keyOf?: typeof callKey | undefined
  /** The maximum number of cached decisions. Default 20,000. */
  readonly answersMax?: number | undefined
}

export interface ClusterRights extends Rights {
  /**
   * Call this before the app listens. Throws `PermissionDenied`, with instructions, if the app's user may not look up
   * other users' permissions. If no node responds, or authentication is enabled later, calls fail with `Unavailable`
   * instead.
   */
  check(): Promise<void>
}

/** The last decision used for a certificate. This is a fast path, since most callers keep calling one endpoint. */
interface Recent {
  /** A short id for the certificate in cache keys. */
  readonly number: number
  service: string
  endpoint: string
  question: Question
}

/** Creates the authorizer of one app. */
export function createRights(options: RightsOptions): ClusterRights {
  return new AskedRights(options)
}

/** The placeholder for callers without a certificate, which are accepted only while authentication is disabled. */
const nobody = new Uint8Array()

class AskedRights implements ClusterRights {
  private readonly options: RightsOptions
  private readonly answersMax: number
  private readonly questions = new Map<string, Question>()
  private readonly recent = new WeakMap<Uint8Array, Recent>()
  private readonly numbers = new Map<string, number>()
  private nextNumber = 1
  private isSilent = false

  constructor(options: RightsOptions) {
    this.options = options
    this.answersMax = options.answersMax ?? 20_000
  }

  async check(): Promise<void> {
    const { auth, namespace, user } = this.options
    try {
      await auth.allows('', 'read', utf8(callKey(namespace, 'any', 'any')), { timeoutMs: askTimeoutMs })
    } catch (error) {
      if (!isNitroError(error, 'PermissionDenied')) return
      const message =
        `${user ?? 'this app'} may not ask who may call, so it can't answer calls: that needs the identity of a service. ` +
        `On a member, "nitrostate invite --service ${namespace}/NAME" gives an invite for one`
      throw new NitroError('PermissionDenied', message, { cause: error })
    }
  }

  admit(shown: Shown, service: string, endpoint: string): string | undefined | Promise<string | undefined> {
    if (shown.token !== undefined || shown.onBehalfOf !== undefined) {
      return this.question(shown, service, endpoint, this.nameOf(shown)).answer()
    }
    if (shown.isOwn === true) return this.options.user
    const certificate = shown.certificate ?? nobody
    const recent = this.recent.get(certificate)
    if (recent?.endpoint === endpoint && recent.service === service) return recent.question.answer()
    const number = recent?.number ?? this.numberOf(certificate)
    const question = this.question(shown, service, endpoint, `${number}`)
    if (recent === undefined) this.recent.set(certificate, { number, service, endpoint, question })
    else Object.assign(recent, { service, endpoint, question })
    return question.answer()
  }

  /** Returns the cache key for a caller's credentials. */
  private nameOf({ certificate, token, onBehalfOf, isOwn }: Shown): string {
    const by = isOwn === true ? 'own' : certificate === undefined ? '' : this.numberOf(certificate)
    return JSON.stringify([by, token, onBehalfOf])
  }

  /** Interns a certificate by content, because each connection of a caller has its own copy. */
  private numberOf(certificate: Uint8Array): number {
    const known = this.recent.get(certificate)
    if (known !== undefined) return known.number
    const text = latin1(certificate)
    let number = this.numbers.get(text)
    if (number === undefined) {
      dropOldest(this.numbers, this.answersMax)
      number = this.nextNumber++
      this.numbers.set(text, number)
    }
    return number
  }

  private question(shown: Shown, service: string, endpoint: string, caller: string): Question {
    const { namespace, auth, clock, user: own, keyOf = callKey } = this.options
    const name = `${service}/${endpoint} ${caller}`
    let question = this.questions.get(name)
    if (question === undefined) {
      const { certificate, token, onBehalfOf, isOwn } = shown
      const matter = {
        shown: { certificate, token, onBehalfOf, isOwn },
        own,
        key: keyOf(namespace, service, endpoint),
        name: `${namespace}/${service}/${endpoint}`,
      }
      // Invalid tokens are not cached, so that made-up ones can't fill the memory.
      let isKept = false
      const ask = async (): Promise<Verdict> => {
        try {
          const verdict = await verdictOn(matter, auth)
          isKept = verdict.refusal?.code !== 'InvalidAuthToken'
          // `Unavailable` means that this app may not look up permissions.
          this.tell(verdict.refusal?.code === 'Unavailable' ? verdict.refusal : undefined)
          return verdict
        } catch (error) {
          this.tell(error)
          throw error
        } finally {
          if (!isKept) this.questions.delete(name)
        }
      }
      question = new Question(ask, clock)
      dropOldest(this.questions, this.answersMax)
      this.questions.set(name, question)
    }
    return question
  }

  /** Logs a failed lookup once, until a lookup succeeds again. */
  private tell(error: unknown): void {
    if (error !== undefined && !this.isSilent) {
      this.options.logger.warn(
        { reason: messageOf(error) },
        'cannot check permissions; cached decisions are used for up to an hour',
      )
    }
    this.isSilent = error !== undefined
  }
}

function dropOldest(from: Map<string, unknown>, countMax: number): void {
  if (from.size < countMax) return
  for (const name of from.keys()) {
    from.delete(name)
    return
  }
}
