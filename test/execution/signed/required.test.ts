import { describe, expect, test } from 'vitest'
import { emptyBytes, encodeValue, fromLatin1 } from '../../../base/index.ts'
import { tables } from '../../../execution/dispatch/all.ts'
import {
  Machine,
  auditStream,
  calledName,
  datedOpen,
  decodeSignatureRule,
  encodeAppendArgs,
  encodeAuthArgs,
  encodeDocumentKey,
  encodePutArgs,
  encodeShortageReport,
  encodeSignatureRule,
  flagsUpTo,
  withoutMessage,
} from '../../../execution/index.ts'
import { command } from '../auth/harness.ts'
import { BftHarness, bftOptions } from '../bft-harness.ts'
import { bytesOf, call, codeOf, errorOf, payloadOf, put, sessionId } from '../harness.ts'
import { SignedHarness } from './harness.ts'

const putAs = (harness, user, key) => harness.unsigned(user, 'kv', 'put', encodePutArgs(bytesOf(key), emptyBytes))
const ruleOf = (machine) => decodeSignatureRule(payloadOf(machine.query('nitro signed', 'rule', emptyBytes)))
const [on, off] = [true, false].map((isRequired) => encodeSignatureRule({ isRequired }))

function required(except?: string) {
  const harness = new SignedHarness()
  harness.addRole('guests', 'g', 'h')
  harness.requireSignatures(except)
  return harness
}

/** The commands of the owner that get past the requirement. */
function passing(harness) {
  return Object.entries(tables).flatMap(([program, { commands }]) =>
    Object.keys(commands)
      .filter(
        (method) =>
          codeOf(harness.unsigned('owner', calledName(program), method, Uint8Array.of(1))) !== 'SignatureRequired',
      )
      .map((method) => `${program}.${method}`),
  )
}

describe('while signatures are required', () => {
  test("an unsigned write is refused in anybody's name, also after a restart, and reads go on", () => {
    const harness = required()
    harness.flush()
    harness.restart()
    for (const user of ['owner', 'root', 'ada', '']) expect(codeOf(putAs(harness, user, 'g'))).toBe('SignatureRequired')
    expect(harness.codes('ada', put('a', '1', harness.next('ada')))).toEqual(['ok!'])
    const ada = { user: 'ada', authRevision: harness.machine.auth.revision }
    expect(codeOf(harness.machine.query('kv', 'get', bytesOf('a'), 0, ada))).toBe('ok')
  })

  test('members can send only these commands', () => {
    expect(passing(required())).toEqual([
      ...['open', 'close', 'cancel'].map((method) => `session.${method}`),
      'system.activate',
      'system.cosigned',
      'system.addDowntime',
      ...'found seal admit issued device rotate renewed switch retire'.split(' ').map((method) => `trust.${method}`),
      'documents.fold',
      'documents.foldPart',
      // Only to the audit stream.
      'streams.append',
      ...['want', 'begin', 'speak', 'close', 'settle'].map((method) => `draws.${method}`),
      'cluster.report',
      'cluster.setFuel',
    ])
  })

  test('an unsigned command needs the permission of the excepted role and that of its caller', () => {
    const harness = required('guests')
    harness.addRole('none', 'x', 'y')
    harness.addUser('eve', 'none')
    const codes = (key) => ['owner', 'ada', 'eve', ''].map((user) => codeOf(putAs(harness, user, key)))
    expect(codes('g')).toEqual(['ok', 'ok', 'PermissionDenied', 'UserEmpty'])
    expect(codes('x')).toEqual(Array(4).fill('SignatureRequired'))
    expect(errorOf(putAs(harness, 'ada', 'x')).message).toMatch('the role guests')
    harness.order('auth', 'roleDelete', encodeAuthArgs(['guests']))
    expect(codeOf(putAs(harness, 'owner', 'g'))).toBe('SignatureRequired')
  })

  test('even a role with all keys manages no users, settings or programs, and discards no history', () => {
    const harness = required('staff')
    const managing =
      /^(auth|modules|signed)\.|compact|hold|configure|initialize|invite|Key|account|trust\.(revoke|require)/
    expect(passing(harness).filter((row) => managing.test(row))).toEqual([])
    expect(codeOf(harness.unsigned('owner', 'nitro documents', 'delete', encodeDocumentKey(bytesOf('a'))))).toBe('ok')
  })

  test('members still open sessions, and add to the audit stream, but nothing that is delayed', () => {
    const harness = required()
    expect(codeOf(harness.run(datedOpen(command('owner', 'session', 'open', sessionId(1)), 0)))).toBe('ok')
    const append = (user, stream, due?) =>
      codeOf(
        harness.unsigned(
          user,
          'nitro streams',
          'append',
          encodeAppendArgs(bytesOf(stream), [{ value: emptyBytes, due }]),
        ),
      )
    expect(append('owner', auditStream)).toBe('ok')
    expect([
      append('root', auditStream),
      append('owner', 'a/b'),
      append('owner', auditStream, { kind: 'delay', ms: 9 }),
    ]).toEqual(Array(3).fill('SignatureRequired'))
  })

  test('authentication cannot be disabled', () => {
    const harness = required()
    expect(codeOf(harness.as('root', 'auth', 'disable', emptyBytes))).toBe('InvalidAuthManagement')
    expect(harness.attemptOrder('auth', 'disable', emptyBytes)).toBe('InvalidAuthManagement')
  })

  test('a client of release 0.2.0 gets a code that it knows, with the cause', () => {
    const { code, executed, message } = errorOf(withoutMessage(putAs(required(), 'ada', 'a')))
    expect([code, executed]).toEqual(['PermissionDenied', 'no'])
    expect(message).toMatch('the cluster requires signatures')
  })

  test('a shortage stops writes and trims history only if a second member reports its own', () => {
    const harness = required()
    const report = (maker, member, resource = 'disk') => {
      const args = encodeShortageReport(resource ? { member, resource, blocksGrowth: true } : { member })
      harness.from(maker, command('owner', 'nitro cluster', 'report', args))
      return harness.machine.space.shortages.blocking?.member
    }
    // An honest member relays what a peer tells it.
    expect([report(1, 'n4'), report(4, 'n2'), report(4, 'n9'), report(4, 'n4'), report(4, 'n4')]).toEqual(
      Array(5).fill(undefined),
    )
    expect(harness.machine.space.shortages.all.map(({ member }) => member)).toEqual(['n2', 'n4'])
    harness.flush()
    harness.restart()
    expect([report(1, 'n1'), report(4, 'n1', ''), report(1, 'n1', '')]).toEqual(['n1', 'n1', undefined])
  })
})

describe('the requirement', () => {
  test('is set and ended only by the operators', () => {
    const harness = new SignedHarness()
    const attempts = (rule) =>
      [
        harness.as('root', 'auth', 'requireSignatures', rule),
        harness.unsigned('owner', 'auth', 'requireSignatures', rule),
      ].map(codeOf)
    expect(attempts(on)).toEqual(['PermissionDenied', 'PermissionDenied'])
    harness.requireSignatures('staff')
    expect(attempts(off)).toEqual(['PermissionDenied', 'SignatureRequired'])
    expect(ruleOf(harness.machine)).toEqual({ isRequired: true, except: 'staff' })
    harness.order('auth', 'requireSignatures', off)
    expect(codeOf(harness.unsigned('owner', 'auth', 'roleAdd', encodeAuthArgs(['new'])))).toBe('ok')
  })

  test('needs authentication, and does not except root', () => {
    const harness = new SignedHarness()
    const exceptRoot = encodeSignatureRule({ isRequired: true, except: 'root' })
    expect(harness.attemptOrder('auth', 'requireSignatures', exceptRoot)).toBe('InvalidAuthManagement')
    harness.order('auth', 'disable', emptyBytes)
    expect(harness.attemptOrder('auth', 'requireSignatures', on)).toBe('AuthNotEnabled')
    expect(ruleOf(harness.machine)).toEqual({ isRequired: false })
  })

  test('is in the hash, with its role', () => {
    expect(required().hash()).not.toBe(required('guests').hash())
  })

  test('outlasts a restore on BFT, and ends with one on Raft', () => {
    const harness = required('guests')
    harness.flush()
    const restored = (options) => {
      const machine = new Machine({ ...options, readBlock: () => undefined })
      for (const key of [...harness.disk.keys()].sort()) machine.load(fromLatin1(key), harness.disk.get(key))
      machine.finishLoad([])
      return ruleOf(machine).isRequired
    }
    expect([bftOptions, {}].map(restored)).toEqual([true, false])
  })
})

describe('an order', () => {
  test('changes users, trust and settings, and nothing else', () => {
    const harness = required()
    expect(harness.attemptOrder('nitro cluster', 'configure', encodeValue({ quotaKeys: 9 }))).toBe('ok')
    expect(harness.attemptOrder('kv', 'put', encodePutArgs(bytesOf('a'), emptyBytes))).toBe('InvalidArgument')
    expect(codeOf(harness.machine.runOrder(command('owner', 'auth', 'roleAdd', encodeAuthArgs(['a']))))).toBe(
      'InvalidArgument',
    )
    expect(codeOf(harness.machine.runOrder(Uint8Array.of(0)))).toBe('MalformedFrame')
  })

  test('has no effect before its flag, and stops the node if it is of a later release', () => {
    const { machine } = new BftHarness({ flags: flagsUpTo(14, 'bft') })
    expect(codeOf(machine.runOrder(call('auth', 'roleAdd', encodeAuthArgs(['a']))))).toBe('UnknownProgram')
    expect(() => required().machine.runOrder(Uint8Array.of(0, 6, 99))).toThrow('method 99')
  })
})
