/** What callers hand to a journal is checked here, for every journal alike. */
import {
  argument,
  callable,
  checkJson,
  checkOptions,
  type Fields,
  flag,
  integer,
  isPlainObject,
  number,
  required,
  signal,
  unknownKey,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import type {
  AppendOptions,
  CheckpointUpdate,
  NewRecord,
  ReadOptions,
  Retention,
  StreamWrite,
} from './journal.ts';

const MAX_STREAM_BYTES = 256;
const MAX_WORD_BYTES = 128;

export const streamName: Validator<string> = word(MAX_STREAM_BYTES);
export const shortWord: Validator<string> = word(MAX_WORD_BYTES);
/** With a slash it would be that of no stream, and reading it would give nothing for ever. */
export const categoryName: Validator<string> = validator(
  "what stands before the first '/' of its streams' names, as 'order'",
  (value) => streamName.accepts(value) && !(value as string).includes('/'),
  'string',
);

const list: Validator<readonly never[]> = validator('an array', Array.isArray);
const anything: Validator = validator('anything', () => true);
const facts: Validator<Readonly<Record<string, unknown>>> = validator(
  'a plain object',
  isPlainObject,
);

const expected: Validator<number | 'exists'> = validator(
  "a version, 0 for a stream that is not there yet, or 'exists'",
  (value) => value === 'exists' || (Number.isSafeInteger(value) && (value as number) >= 0),
  'number',
);

const WRITE: Fields<StreamWrite> = {
  stream: required(streamName),
  records: required(list),
  expectedVersion: expected,
};

const RECORD: Fields<NewRecord> = {
  type: required(shortWord),
  data: anything,
  metadata: facts,
  id: shortWord,
};

const WRITE_KEYS = { stream: true, records: true, expectedVersion: true } as const;
const RECORD_KEYS = { type: true, data: true, metadata: true, id: true } as const;

const APPEND: Fields<AppendOptions> = { with: callable, signal };
const NO_OPTIONS = {};

const RETENTION: Fields<Retention> = {
  maxRecords: integer(1),
  maxBytes: integer(0),
  maxAgeMs: number(0),
  fromVersion: integer(1),
};

const PROGRESS: Fields<CheckpointUpdate> = {
  from: required(integer(0)),
  to: required(integer(0)),
  category: categoryName,
};

const READ: Fields<ReadOptions> = {
  stream: streamName,
  category: categoryName,
  after: integer(0),
  before: integer(1),
  sinceMs: number(0),
  reverse: flag,
  limit: integer(1),
  follow: flag,
  signal,
};

/** @throws {TypeError} @throws {RangeError} */
export function checkWrites(writes: readonly StreamWrite[]): void {
  argument('append: the writes', writes, list);
  // Most appends write to one stream, and need no list of them.
  const streams = writes.length > 1 ? new Set<string>() : undefined;
  for (const write of writes) {
    if (!isValidWrite(write)) checkOptions('append: a write', write, WRITE);
    const { stream, records } = write;
    if (streams?.has(stream)) {
      throw new RangeError(`append: '${stream}' stands in two writes; put its records into one`);
    }
    streams?.add(stream);
    for (const record of records) checkRecord(record);
  }
}

/** A quick look, since every append takes it: whether there is nothing to say about a write. */
function isValidWrite(write: StreamWrite | null): boolean {
  return (
    isPlainObject(write) &&
    unknownKey(write, WRITE_KEYS) === undefined &&
    streamName.accepts(write.stream) &&
    Array.isArray(write.records) &&
    (write.expectedVersion === undefined || expected.accepts(write.expectedVersion))
  );
}

function isValidRecord(record: NewRecord | null): boolean {
  return (
    isPlainObject(record) &&
    unknownKey(record, RECORD_KEYS) === undefined &&
    shortWord.accepts(record.type) &&
    (record.metadata === undefined || isPlainObject(record.metadata)) &&
    (record.id === undefined || shortWord.accepts(record.id))
  );
}

function checkRecord(record: NewRecord): void {
  if (!isValidRecord(record)) checkOptions('append: a record', record, RECORD);
  const { type, data, metadata } = record;
  if (type.startsWith('$')) {
    throw new RangeError(`append: the type '${type}' is the journal's own; begin without a $`);
  }
  if (data !== undefined && !(data instanceof Uint8Array))
    checkJson('append: data', data, 'they can only be the whole of data');
  if (metadata !== undefined) checkJson('append: metadata', metadata);
}

export function checkAppendOptions<Tx>(options: AppendOptions<Tx> | undefined): AppendOptions<Tx> {
  if (options === undefined) return NO_OPTIONS;
  return checkOptions('append', options as AppendOptions, APPEND) as AppendOptions<Tx>;
}

/** @throws {TypeError} also without a limit: what is not said never means "everything" */
export function checkRetention(retention: Retention): Retention {
  const checked = checkOptions('retain', retention, RETENTION);
  if (Object.keys(checked).length > 0) return checked;
  throw new TypeError('retain: give maxRecords, maxBytes, maxAgeMs or fromVersion');
}

export function checkCheckpointUpdate(progress: CheckpointUpdate): CheckpointUpdate {
  return checkOptions('moveCheckpoint', progress, PROGRESS);
}

export function checkReadOptions(options: ReadOptions | undefined): ReadOptions {
  const checked = checkOptions('read', options, READ);
  const { stream, category, reverse, after, before, sinceMs, follow } = checked;
  if (stream !== undefined && category !== undefined) {
    throw new TypeError('read: give a stream or a category, not both');
  }
  if (after !== undefined && sinceMs !== undefined) {
    throw new TypeError('read: give after or sinceMs, not both');
  }
  if (follow && (reverse || before !== undefined)) {
    throw new TypeError('read: follow has no end, so it takes neither reverse nor before');
  }
  return checked;
}

/** What stands before the first `/` of a stream's name; a name without one is in no category. */
export function categoryOf(stream: string): string | undefined {
  const end = stream.indexOf('/');
  return end > 0 ? stream.slice(0, end) : undefined;
}
