/** A port of the client of Go Micro's greeter example. It also uses both kinds of stream. */
import { createApp } from 'nitrostate/service'
import { greeter } from './greeter.ts'

await using app = createApp({ cluster: ['127.0.0.1:7401'] })
console.log((await app.client(greeter).hello({ name: 'John' })).greeting)

const numbers: number[] = []
for await (const number of app.client(greeter).count({ to: 5 })) numbers.push(number)
console.log(numbers.join(' '))

async function* lines(): AsyncGenerator<string> {
  yield 'how are you?'
  yield 'bye'
}
for await (const line of app.client(greeter).chat(lines())) console.log(line)
