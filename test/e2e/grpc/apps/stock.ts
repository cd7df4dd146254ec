/** Serves `stock.proto` from the folder that is its argument. */
import { createApp } from 'nitrostate/service'
import { stock, stockCodec, stockHandlers } from '../../../service/grpc/stock.ts'

await createApp({
  codecs: [stockCodec(process.argv[2] ?? '')],
  plugins: [{ name: 'tell', ready: ({ address }) => process.stdout.write(`listens on ${address}\n`) }],
})
  .handle(stock, stockHandlers)
  .run()
