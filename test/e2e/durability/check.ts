/**
 * Checks a server's system call trace for messages that were sent before the data that they acknowledge was on disk.
 */
import type { Message } from '../../../consensus/index.ts'
import { DiskReplay } from './disk.ts'
import type { OnDisk } from './disk.ts'
import { sentMessages } from './sent-messages.ts'
import { readTrace } from './strace.ts'

/** The kinds of message that may only be sent once their data is on disk. */
export type Rule = 'append response' | 'vote response' | 'vote request' | 'leader message' | 'commit' | 'client answer'

/** How often a rule was checked, and its violations. */
export interface Finding {
  checked: number
  readonly violations: string[]
}

/** The period in which the traced server led with only one follower, so that every commit needed its own disk. */
export interface MinimalQuorum {
  /** Seconds since 1970. */
  readonly fromSeconds: number
  /** Entries up to this index may have been committed without its disk. */
  readonly index: number
}

/** The result of checking a trace. */
export interface TraceResult {
  readonly findings: Readonly<Record<Rule, Finding>>
  readonly logSyncs: number
  readonly witnessSyncs: number
  /** Files the log was written to. */
  readonly segments: number
}

/** Checks a whole trace of one process from its first start on. */
export function checkTrace(path: string, alone: MinimalQuorum): TraceResult {
  const calls = readTrace(path)
  const disk = new DiskReplay(calls)
  const none = (): Finding => ({ checked: 0, violations: [] })
  const findings: Record<Rule, Finding> = {
    'append response': none(),
    'vote response': none(),
    'vote request': none(),
    'leader message': none(),
    commit: none(),
    'client answer': none(),
  }
  for (const { line, seconds, message } of sentMessages(calls)) {
    const now = disk.advance(line)
    const note = (rule: Rule, why: string | undefined): void => {
      findings[rule].checked++
      if (why !== undefined) findings[rule].violations.push(`line ${line + 1}: ${why}`)
    }
    const isAlone = seconds > alone.fromSeconds
    if (message === undefined) {
      // Puts run one at a time, so the answered put is the last record.
      if (isAlone) note('client answer', now.unsynced === 0 ? undefined : `${now.unsynced} records are not synced`)
      continue
    }
    const rule = ruleOf(message)
    if (rule === undefined) continue
    note(rule, violationOf(message, now))
    if (rule !== 'leader message' || !isAlone || message.commit <= alone.index) continue
    const behind = `commit ${message.commit} is told, but the log ends at ${now.lastIndex} on disk`
    note('commit', message.commit <= now.lastIndex ? undefined : behind)
  }
  const { logSyncs, witnessSyncs, segments } = disk
  return { findings, logSyncs, witnessSyncs, segments }
}

/**
 * Messages that need no durability have no rule: pre-votes, and heartbeat responses, which only count until the process
 * restarts.
 */
function ruleOf({ type }: Message): Rule | undefined {
  if (type === 'MsgAppResp') return 'append response'
  if (type === 'MsgVoteResp') return 'vote response'
  if (type === 'MsgVote') return 'vote request'
  return type === 'MsgApp' || type === 'MsgHeartbeat' ? 'leader message' : undefined
}

/** Describes the state that a message depends on but that is not on disk, if there is any. */
function violationOf({ type, term, from, to, index, reject }: Message, now: OnDisk): string | undefined {
  const told = `${type} of term ${term}`
  if (now.term < term) return `${told}, but term ${now.term} is on disk`
  if (type === 'MsgAppResp' && !reject && index > now.lastIndex) {
    return `${told} up to ${index}, but the log ends at ${now.lastIndex} on disk`
  }
  const votedFor = type === 'MsgVoteResp' ? to : from
  const votes = (type === 'MsgVoteResp' && !reject) || type === 'MsgVote'
  // A later term on disk forbids another vote in this one just as well.
  if (votes && now.term === term && now.vote !== votedFor) {
    return `${told} for ${votedFor}, but on disk is a vote for ${now.vote} in term ${now.term}`
  }
  return undefined
}
