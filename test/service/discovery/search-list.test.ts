import { expect, test } from 'vitest'
import { candidatesOf, parseSearchList } from '../../../src/platform/service/discovery/search-list.ts'

test.each([
  { file: 'search x y\noptions rotate ndots:5', tried: ['a.b.x', 'a.b.y', 'a.b'] },
  { file: 'search x y', tried: ['a.b', 'a.b.x', 'a.b.y'] },
  { file: 'search x\r\ndomain\ty. # z\r\n; search z', tried: ['a.b', 'a.b.y'] },
  { file: 'search .', tried: ['a.b'] },
  { file: '', tried: ['a.b', 'a.b.corp.example'] },
  { file: 'search x\noptions ndots:0', env: { LOCALDOMAIN: 'y', RES_OPTIONS: 'ndots:2' }, tried: ['a.b.y', 'a.b'] },
])('the name a.b is tried as $tried', ({ file, env = {}, tried }) => {
  expect(candidatesOf('a.b', parseSearchList(file, env, 'host.corp.example'))).toEqual(tried)
})

test('a name that ends with a dot is not completed', () => {
  expect(candidatesOf('a.b.', { domains: ['x'], ndots: 5 })).toEqual(['a.b.'])
})
