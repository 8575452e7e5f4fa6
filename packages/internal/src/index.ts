export {
  assertArgument,
  assertSameCopy,
  checkFunctions,
  checkList,
  checkNames,
  got,
} from './assert.ts';
export { backoffMs, jitterMs } from './backoff.ts';
export { byteString, fromBase64, toBase64, toBase64Url } from './base64.ts';
export { pooledBytes, pooledCopy } from './byte-pool.ts';
export { ByteReader, ByteWriter, grow, varintBytes, writeVarint } from './bytes.ts';
export {
  argument,
  checkOptions,
  type Fields,
  type RequiredValidator,
  renameOptions,
  required,
  show,
  unknownKey,
  type Validator,
} from './check.ts';
export { CodedError } from './coded-error.ts';
export { checkConditions } from './conditions.ts';
export { crc32 } from './crc32.ts';
export { DeadlineTimer } from './deadline-timer.ts';
export { decimalText, floorOf, parseDecimal, signedBigEndian } from './decimal.ts';
export { type DiagnosticsChannel, diagnosticsChannel } from './diagnostics.ts';
export { eitherSignal } from './either-signal.ts';
export { parseExactJson } from './exact-json.ts';
export { InFlightMap } from './in-flight-map.ts';
export {
  checkJson,
  deepCopy,
  deepFreeze,
  exceedsJsonLength,
  freshFrozenCopy,
  frozenCopy,
  isPlainObject,
  isStrictJson,
  jsonEqual,
  jsonText,
  lenientJsonText,
} from './json.ts';
export { explainSyntaxError, syntaxProblem } from './json-syntax.ts';
export { KeyedQueue } from './keyed-queue.ts';
export { concat, prefixEnd, showKey, successor } from './keys.ts';
export { fitsDate, NanosecondDate, nanosecondsOf } from './nanosecond-date.ts';
export { offAbort, onAbort, orAborted } from './on-abort.ts';
export {
  MAX_TRACE_CONTEXT_LENGTH,
  type Operation,
  type OperationObserver,
  type OperationOutcome,
  type RunningOperation,
  runOperation,
  startOperation,
  type TraceContext,
  traceContextOf,
} from './operation.ts';
export { pooledText } from './pooled-text.ts';
export { checkOperation, rejectPromise, requireSync } from './promises.ts';
export { RepeatedKeys } from './repeated-keys.ts';
export { type Coverage, type RuleTest, registerRules, unsupported } from './rule-tests.ts';
export { invokeSafely } from './safe-callback.ts';
export { Semaphore } from './semaphore.ts';
export { containerOf } from './signatures.ts';
export { decodeTextFile } from './text-file.ts';
export {
  captureTraceScope,
  isTracing,
  runPolling,
  runUntraced,
  type TraceScope,
} from './trace-scope.ts';
export {
  arrayOf,
  bytes,
  callable,
  flag,
  integer,
  name,
  number,
  object,
  oneOf,
  positive,
  recordOf,
  signal,
  syncFunction,
  text,
  validator,
  word,
} from './validators.ts';
export { Waiters } from './waiters.ts';
export { copyWireData, measureWireData, WireDataError } from './wire-data.ts';
export { WriteWindow } from './write-window.ts';
export { xxh32 } from './xxh32.ts';
