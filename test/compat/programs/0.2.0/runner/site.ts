/** A program that listens where the runner tells it to. */
import { createServer } from 'node:http'

createServer((_request, response) => response.end('welcome')).listen(Number(process.env['PORT']), process.env['HOST'])
