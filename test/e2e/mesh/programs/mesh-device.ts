/** A device process of the `mesh` scenario. After the command `close`, the IPC channel no longer keeps it alive. */
import { answer } from '../../documents/answering.ts'
import { obey, type DeviceCommand } from '../orders.ts'

answer<DeviceCommand>((order) => obey(order).finally(() => order[0] === 'close' && process.channel?.unref()))
