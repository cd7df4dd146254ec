import { expect, test } from 'vitest'
import { newMessage } from '../../consensus/index.ts'
import { RepeatedAcks } from '../../src/replica/raft/repeated-acks.ts'

const ack = (index: number, more = {}) => ({ ...newMessage('MsgAppResp', 1), term: 2, index, ...more })

test.each([
  ['a leader that asks again is answered', [ack(5), ack(5), ack(5), ack(5)], [false, true, false, false]],
  ['new entries are acknowledged', [ack(5), ack(6), ack(6), ack(7)], [false, false, true, false]],
  ['a new leader is answered at once', [ack(5), ack(5, { term: 3 })], [false, false]],
  [
    'refusals and votes always leave',
    [ack(5), ack(5, { reject: true }), ack(5, { type: 'MsgVoteResp' })],
    [false, false, false],
  ],
])('%s', (_name, messages, dropped) => {
  const acks = new RepeatedAcks()
  expect(messages.map((message) => acks.isRedundant(message))).toEqual(dropped)
})
