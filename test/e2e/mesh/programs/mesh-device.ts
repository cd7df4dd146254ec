/** A device as a process. Once it has closed, the line to the script no longer keeps it alive. */
import { answer } from '../../documents/answering.ts'
import { obey, type Order } from '../orders.ts'

answer<Order>((order) => obey(order).finally(() => order[0] === 'close' && process.channel?.unref()))
