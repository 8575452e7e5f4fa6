export { checkFunctions, checkList, checkNames, got, insist, insistOnOwn } from './brief.ts';
export { ByteReader, ByteWriter, grow, varintBytes, writeVarint } from './bytes.ts';
export {
  argument,
  checkOptions,
  type Fields,
  type Kind,
  type Needed,
  needed,
  renameOptions,
  show,
  unknownKey,
} from './check.ts';
export { CodedError } from './coded-error.ts';
export { checkConditions } from './conditions.ts';
export { crc32 } from './crc32.ts';
export { DeadlineTimer } from './deadline-timer.ts';
export {
  checkJson,
  deepCopy,
  deepFreeze,
  freshFrozenCopy,
  frozenCopy,
  isPlainObject,
  isStrictJson,
  jsonEqual,
  jsonText,
  lenientJsonText,
} from './json.ts';
export {
  answersAtOnce,
  arrayOf,
  bytes,
  callable,
  flag,
  kind,
  name,
  number,
  object,
  oneOf,
  positive,
  recordOf,
  signal,
  text,
  wholeNumber,
  word,
} from './kinds.ts';
export { eitherSignal, offAbort, onAbort, orAborted } from './on-abort.ts';
export { checkOperation, refusePromise, requireSync } from './promises.ts';
export { type Coverage, type RuleTest, registerRules, unsupported } from './rule-tests.ts';
export { tell } from './tell.ts';
export { copyWireData, measureWireData, WireDataError } from './wire-data.ts';
