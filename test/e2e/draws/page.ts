/** A page script that exposes the verification functions of `nitrostate/draws` as globals, for the test to call. */
import { verifyBeacon, verifyDraw } from 'nitrostate/draws'

Object.assign(globalThis, { verifyBeacon, verifyDraw })
