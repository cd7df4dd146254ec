/** A port of Micro v4's example of calling a service from another machine. */
import { createApp } from 'nitrostate/service'

const rsp = await createApp({ identity: 'ada.pem' }).call<{ msg: string }>('helloworld', 'Call', { name: 'Alice' })
console.log(rsp.msg)
