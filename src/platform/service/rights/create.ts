/** Who may call the services of an app, by the permissions of its cluster. */
import { NitroError, isNitroError, latin1, messageOf, utf8 } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'
import type { Shown } from '../wire/arrival.ts'
import { callKey } from './permission.ts'
import { Question } from './question.ts'
import type { Rights } from './rights.ts'
import { askTimeoutMs, verdictOn } from './verdict.ts'
import type { AskCluster, Verdict } from './verdict.ts'

export interface RightsOptions {
  /** That of the app's node or client. */
  readonly auth: AskCluster
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly namespace: string
  /** The user of the app's identity; undefined if it has none. */
  readonly user: string | undefined
  /** Hears why the cluster does not say who may call. */
  readonly logger: Logger
  /** The key whose readers are admitted. Default: that of the right to call. */
  readonly keyOf?: typeof callKey | undefined
  /** The most answers that are kept. Default 20,000. */
  readonly answersMax?: number | undefined
}

export interface ClusterRights extends Rights {
  /**
   * To be called before the app listens. Throws `PermissionDenied`, with the remedy, if the app's user may not ask about others. If no node
   * answers, or permissions come into force later, calls are refused with `Unavailable` instead.
   */
  check(): Promise<void>
}

/** The last question about a certificate: most callers call one endpoint again and again. */
interface Recent {
  /** Stands for the certificate in names of questions. */
  readonly number: number
  service: string
  endpoint: string
  question: Question
}

/** Makes the rights of one app. */
export function createRights(options: RightsOptions): ClusterRights {
  return new AskedRights(options)
}

/** Callers without a certificate, which may only call while permissions are not in force. */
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

  /** A name for what the caller shows, different for different callers. */
  private nameOf({ certificate, token, onBehalfOf, isOwn }: Shown): string {
    const by = isOwn === true ? 'own' : certificate === undefined ? '' : this.numberOf(certificate)
    return JSON.stringify([by, token, onBehalfOf])
  }

  /** Links of one caller have the same certificate, in different places of memory. */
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
      // Whoever invents logins must not fill the memory with them.
      let isKept = false
      const ask = async (): Promise<Verdict> => {
        try {
          const verdict = await verdictOn(matter, auth)
          isKept = verdict.refusal?.code !== 'InvalidAuthToken'
          // That is what an app gets that may not ask.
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

  /** Tells once that no answers come, until one does. */
  private tell(error: unknown): void {
    if (error !== undefined && !this.isSilent) {
      this.options.logger.warn(
        { reason: messageOf(error) },
        'cannot ask who may call; what is known counts for an hour',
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
