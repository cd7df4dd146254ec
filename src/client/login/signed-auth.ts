/** Implements `client.auth` for a client that verifies: users and roles are changed by signed commands, and read by verified reads. */
import { scryptAsync } from '@noble/hashes/scrypt.js'
import { utf8 } from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'
import {
  checkPasswordLength,
  encodeCredential,
  passwordCost,
  passwordHashBytes,
  passwordSaltBytes,
} from '../../../execution/codec.ts'
import type { Auth, Engine } from '../../api/index.ts'
import { EngineAuth } from '../../store/index.ts'

const tokenKeyBytes = 32

/** `byCalls` serves what only a member can answer: tokens, certificates and secrets. */
export function signedAuth(engine: Engine, byCalls: Auth, random: Random): Auth {
  const signed = new EngineAuth(engine, {
    credential: (password) => credentialOf(password, random),
    signingKey: () => random.bytes(tokenKeyBytes),
    applied: () => Promise.resolve(),
  })
  return {
    ...byCalls,
    enable: (...all) => signed.enable(...all),
    disable: (...all) => signed.disable(...all),
    status: (...all) => signed.status(...all),
    userAdd: (...all) => signed.userAdd(...all),
    userDelete: (...all) => signed.userDelete(...all),
    userChangePassword: (...all) => signed.userChangePassword(...all),
    userGrantRole: (...all) => signed.userGrantRole(...all),
    userRevokeRole: (...all) => signed.userRevokeRole(...all),
    userGet: (...all) => signed.userGet(...all),
    userList: (...all) => signed.userList(...all),
    roleAdd: (...all) => signed.roleAdd(...all),
    roleDelete: (...all) => signed.roleDelete(...all),
    roleGet: (...all) => signed.roleGet(...all),
    roleList: (...all) => signed.roleList(...all),
    roleGrantPermission: (...all) => signed.roleGrantPermission(...all),
    roleRevokePermission: (...all) => signed.roleRevokePermission(...all),
  }
}

/** The client hashes the password, because a member could hash another one. */
async function credentialOf(password: string, random: Random): Promise<Uint8Array> {
  checkPasswordLength(password)
  const salt = random.bytes(passwordSaltBytes)
  const { logN, r, p } = passwordCost
  return encodeCredential(
    salt,
    await scryptAsync(utf8(password), salt, { N: 2 ** logN, r, p, dkLen: passwordHashBytes }),
  )
}
