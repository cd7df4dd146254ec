/**
 * The dispatch table and permission checks of the documents program. A document needs the same permissions as the key
 * with its name. Only the leader proposes folds; on BFT they must be co-signed (`cosigned.ts`).
 */
import { latin1 } from '../../base/index.ts'
import type { documentMethods } from '../format/command.ts'
import { decodeDocumentKey, decodeDocumentList, decodeDocumentRead, decodeMergeArgs } from '../format/document-codec.ts'
import { decodeFinishArgs } from '../format/document-parts-codec.ts'
import { deletedWritersFlag, documentsFlag, largeDocumentsFlag, rebasedChangesFlag } from '../format/flags.ts'
import { readDeletedWriters } from '../programs/deleted-writers.ts'
import {
  confirmRivalCheck,
  listDocuments,
  readDocument,
  readOutline,
  readParts,
  readSizes,
} from '../programs/document-queries.ts'
import { addFoldPart, addPart, beginUpload, discardUpload, finishUpload } from '../programs/document-uploads.ts'
import { append, fold, hold, merge, remove, replace } from '../programs/documents.ts'
import { anyUser, checkReadPrefix, checkedBeforeProposal, mayWriteKey } from './permissions.ts'
import type { PermissionCheck, Table } from './row.ts'

const mayMerge: PermissionCheck = (gate, caller, args) => {
  const { key, lease } = decodeMergeArgs(args)
  gate.key(caller, 'write', latin1(key))
  gate.lease(caller, 'write', lease)
}

const mayFinish: PermissionCheck = (gate, caller, args) => {
  const { key, lease } = decodeFinishArgs(args)
  gate.key(caller, 'write', latin1(key))
  gate.lease(caller, 'write', lease)
}

const mayReadKey: PermissionCheck = (gate, caller, args) => gate.key(caller, 'read', args.latin1())

const large = { flag: largeDocumentsFlag, bft: true } as const

const mayWrite: PermissionCheck = (gate, caller, args) => gate.key(caller, 'write', latin1(decodeDocumentKey(args)))

const mayRead: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'read', latin1(decodeDocumentRead(args.rest()).key))

const mayList: PermissionCheck = (gate, caller, args) =>
  checkReadPrefix(gate, caller, latin1(decodeDocumentList(args.rest()).prefix))

export const documentsTable: Table<typeof documentMethods> = {
  commands: {
    merge: { number: 1, flag: documentsFlag, bft: true, permission: mayMerge, handler: merge },
    delete: { number: 2, flag: documentsFlag, bft: true, permission: mayWrite, handler: remove },
    hold: { number: 3, flag: documentsFlag, bft: true, permission: mayWrite, handler: hold },
    fold: { number: 4, flag: documentsFlag, bft: false, permission: checkedBeforeProposal, handler: fold },
    append: { number: 5, flag: documentsFlag, bft: true, permission: mayWriteKey, handler: append },
    replace: { number: 6, flag: documentsFlag, bft: true, permission: mayWriteKey, handler: replace },
    upload: { number: 7, ...large, permission: mayWriteKey, handler: beginUpload },
    part: { number: 8, ...large, permission: mayWriteKey, handler: addPart },
    finish: { number: 9, ...large, permission: mayFinish, handler: finishUpload },
    discard: { number: 10, ...large, permission: mayWriteKey, handler: discardUpload },
    foldPart: { number: 11, ...large, permission: checkedBeforeProposal, handler: addFoldPart },
  },
  queries: {
    read: { flag: documentsFlag, bft: true, permission: mayRead, handler: readDocument },
    list: { flag: documentsFlag, bft: true, permission: mayList, handler: listDocuments },
    limits: { flag: documentsFlag, bft: true, permission: anyUser, handler: readSizes },
    outline: { ...large, permission: mayRead, handler: readOutline },
    parts: { ...large, permission: mayReadKey, handler: readParts },
    deletedWriters: { flag: deletedWritersFlag, bft: true, permission: mayReadKey, handler: readDeletedWriters },
    checksRivals: { flag: rebasedChangesFlag, bft: true, permission: anyUser, handler: confirmRivalCheck },
  },
}
