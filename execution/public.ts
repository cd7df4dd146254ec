/**
 * The deterministic state machine by itself. A {@link Machine} applies log entries, and produces results, stored state and
 * a state hash.
 */
// oxfmt-ignore
export {
  answerBytes, ByteWriter, decodeResult, decodeValue, defineProgram, encodeCommand, encodeValue, EntryBuilder, hashText,
  Machine, ProgramError, writeProgramSet,
} from './index.ts'
// oxfmt-ignore
export type {
  Answer, AnswerSink, BlockReader, Command, Flush, GrantInput, KeyInput, KvEntry, MachineLimits, MachineOptions,
  Program, ProgramDefinition, ProgramSet, RangeInput, Result, TypedMethods, TypedQueries,
} from './index.ts'
