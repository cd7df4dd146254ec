/** A page that has what users import, for a script to call. */
import { verifyBeacon, verifyDraw } from 'nitrostate/draws'

Object.assign(globalThis, { verifyBeacon, verifyDraw })
