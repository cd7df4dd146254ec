/** Takes random cron expressions through a year, and compares with a daemon that looks at the local clock every quarter of an hour. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { cronOf } from '../../src/sync/cron.ts'

const stepMs = 900_000
const [fromMs, toMs] = [Date.UTC(2028, 0, 1), Date.UTC(2029, 0, 1)]
// Clocks change at midnight, up to midnight, by half an hour, by two hours, at 02:45, for Ramadan, and never.
const zones = [
  'Europe/Berlin',
  'America/New_York',
  'America/Santiago',
  'America/Havana',
  'America/Nuuk',
  'Australia/Lord_Howe',
  'Antarctica/Troll',
  'Pacific/Chatham',
  'Africa/Casablanca',
  'Asia/Kathmandu',
]

function yearIn(timeZone) {
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' })
  return Array.from({ length: (toMs - fromMs) / stepMs + 1 }, (_, i) => {
    const atMs = fromMs + i * stepMs
    return { atMs, localMs: Date.parse(`${format.format(atMs).replace(' ', 'T')}Z`) }
  })
}

function valuesOf(field) {
  return field.split(',').flatMap((part) => {
    const [range, step = 1] = part.replace('*', '0-59').split('/')
    const [first, last = first] = range.split('-').map(Number)
    return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, i) => first + i * step)
  })
}

function modelTimes(cron, [start, ...year]) {
  const fields = cron.split(' ')
  const [minutes, hours, days, months, weekdays] = fields.map((field) => new Set(valuesOf(field)))
  const matches = (localMs) => {
    const at = new Date(localMs)
    const [day, weekday] = [days.has(at.getUTCDate()), weekdays.has(at.getUTCDay())]
    const isDay = fields[2] === '*' || fields[4] === '*' ? day && weekday : day || weekday
    return isDay && minutes.has(at.getUTCMinutes()) && hours.has(at.getUTCHours()) && months.has(at.getUTCMonth() + 1)
  }
  let reachedMs = start.localMs
  const isDue = ({ localMs }) => {
    if (fields[0].startsWith('*') || fields[1].startsWith('*')) return matches(localMs)
    let hasMatched = false
    for (; reachedMs < localMs; reachedMs += stepMs) hasMatched ||= matches(reachedMs + stepMs)
    return hasMatched
  }
  return year.filter(isDue).map(({ atMs }) => atMs)
}

const crons = fc
  .tuple(
    fc.constantFrom('0', '15', '30', '45', '0,30', '15-45/15', '*/30'),
    fc.constantFrom('0', '1', '2', '3', '23', '2,14', '1-3', '0-4/2', '*/12'),
    fc.constantFrom('*', '*', '1-14', '25-31', '29'),
    fc.constantFrom('*', '*', '2-4', '9-11'),
    fc.constantFrom('*', '0', '0,6', '1-5'),
  )
  .map((fields) => fields.join(' '))

test.each(zones)('schedules follow cron(8) through a leap year in %s', async (timeZone) => {
  const year = yearIn(timeZone)
  const changes = year.filter((one, i) => i > 0 && one.localMs - year[i - 1].localMs !== stepMs)
  const nights = year.filter(({ atMs }) => changes.some((change) => Math.abs(change.atMs - atMs) < 12 * stepMs))
  const agrees = (cron: string) => {
    const next = cronOf({ name: 'x', cron, timeZone })
    const times = modelTimes(cron, year)
    // A runner may take over at any moment, such as within the repeated hour.
    for (const afterMs of [fromMs, ...times, ...nights.flatMap(({ atMs }) => [atMs - 1, atMs + 1])]) {
      const expected = times.find((atMs) => atMs > afterMs)
      if (expected === undefined) expect(next(afterMs)).toBeGreaterThan(toMs)
      else expect(next(afterMs), `after ${new Date(afterMs).toISOString()}`).toBe(expected)
    }
  }
  const examples: [string][] = [
    ['30 2,14 * * *'],
    ['30 23 * * 6'],
    ['15 0-4/2 * * 0'],
    ['*/30 0-3,23 * * 0,6'],
    ['0 * * * 0'],
  ]
  await fc.assert(fc.property(crons, agrees), { numRuns: 15, examples, seed: zones.indexOf(timeZone) })
})

test.each([
  ['0/20 2 * * *', '2027-10-31T00:40Z', '2027-10-31T01:00Z'],
  ['@hourly', '2027-10-31T00:00Z', '2027-10-31T01:00Z'],
  ['* * * * * *', '2027-10-31T00:59:59Z', '2027-10-31T01:00Z'],
  ['*/30 30 2 * * *', '2027-10-31T00:30:30Z', '2027-11-01T01:30Z'],
  ['2027-07-01T12:00:00', '2027-01-01T00:00Z', '2027-07-01T10:00Z'],
  ['0 0 0 1-3,5-31 * ?', '2027-04-03T00:00Z', '2027-04-04T22:00Z'],
  ['0 12 * * SUN-SUN', '2027-01-04T00:00Z', '2027-01-10T11:00Z'],
  ['0 0 12 30 6 ? 2020/10', '2027-01-01T00:00Z', '2030-06-30T10:00Z'],
])('in Berlin, %s after %s is due at %s', (cron, after, due) => {
  expect(cronOf({ name: 'x', cron, timeZone: 'Europe/Berlin' })(Date.parse(after))).toBe(Date.parse(due))
})

test('a step that starts outside its field is refused', () => {
  expect(() => cronOf({ name: 'x', cron: '70/5 * * * *' })).toThrow(/minute: 70/)
})
