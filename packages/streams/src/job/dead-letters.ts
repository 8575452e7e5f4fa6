/** Turns the output of a batch into writes, and sets aside the records that cannot be processed. */
import { checkJson, exceedsJsonLength } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { type RecordOrigin, StreamsError } from '../errors.ts';
import type { Untyped } from '../pipeline.ts';
import type { JobContext } from './context.ts';
import { codeOf, deadLetterStream, MAX_RECORD_BYTES, type Origin } from './format.ts';
import type { Sink, SinkMessage } from './ports.ts';

/** A record that failed in a job, with where and why. */
export interface DeadLetter {
  /** The name of the job. */
  readonly job: string;
  /** The operator or sink that failed, as in `toMermaid`. */
  readonly operator: string;
  /** Why the record failed. */
  readonly error: string;
  /** The key of the record as it reached the operator. */
  readonly key: string;
  /**
   * The value as it reached the operator, or `{ left, right }` if a join's function threw. For a
   * window whose result failed it is `{ start, end, parts }`, with the values or accumulators that
   * could not be combined. Absent if it is not JSON data, or too large for a dead letter.
   */
  readonly value?: Untyped;
  /** The record's event time, in ms since the Unix epoch. */
  readonly timestamp: number;
  /** The message that caused the record. Absent for a result that a watermark caused. */
  readonly origin?: RecordOrigin;
}

/** Records of one commit that became dead letters although no function failed. */
export interface Dropped {
  /** The name of the job. */
  readonly job: string;
  /** The task that set them aside, as `<stage>.<partition>`. */
  readonly task: string;
  /** They were late and had no `late` sink, or a sink rejected their key. */
  readonly reason: 'late' | 'key';
  /** The number of records. */
  readonly count: number;
}

/** A record on which an operator failed. */
export interface Rejected {
  readonly operator: string;
  readonly message: SinkMessage;
  readonly origin: Origin | undefined;
  readonly cause: unknown;
}

/** The uncommitted messages of a sink, and the origin of each. */
export interface SinkBuffer {
  readonly messages: SinkMessage[];
  readonly origins: (Origin | undefined)[];
}

const MAX_TEXT_LENGTH = 1_000;

export function originOf({ stages }: JobContext, [id, partition, offset]: Origin): RecordOrigin {
  const source = stages.find((stage) => stage.id === id)!.source!.source!.name;
  return { source, partition, offset };
}

/** Returns `error` with the source message that caused it, if there is one. */
export function located(job: JobContext, error: unknown, at: Origin | undefined): unknown {
  if (at === undefined || !(error instanceof StreamsError)) return error;
  const origin = originOf(job, at);
  const message = `offset ${origin.offset} of partition ${origin.partition} of '${origin.source}': ${error.message}, or set the job's deadLetters option`;
  return new StreamsError(error.code, message, { cause: error.cause, origin });
}

/**
 * Converts the buffered messages of a sink to journal writes, and empties the buffer. If the job
 * has a dead-letter sink, a message that this sink rejects is added to `rejected`. A message whose
 * key is the cause is added even without one: the key may be part of committed state, so correcting
 * the pipeline would not get the job past it.
 * @throws {StreamsError} `STREAMS_TOO_LARGE` or `STREAMS_FUNCTION_FAILED` for any other
 */
export function sinkWrites(
  job: JobContext,
  name: string,
  buffer: SinkBuffer,
  rejected: Rejected[],
): readonly StreamWrite[] {
  const sink = job.sinks.get(name)!;
  const [messages, origins] = [buffer.messages.splice(0), buffer.origins.splice(0)];
  const all = attempt(sink, messages);
  if (all.writes) return all.writes;
  return messages.flatMap((message, index) => {
    const { writes, cause } = attempt(sink, [message]);
    if (writes) return writes;
    const { key, ...keyless } = message;
    if (!job.deadLetters && (key === undefined || !attempt(sink, [keyless]).writes)) {
      throw located(job, cannotStore(name, cause), origins[index]);
    }
    rejected.push({ operator: `to ${name}`, message, origin: origins[index], cause });
    return [];
  });
}

export function cannotStore(sink: string, cause: unknown): StreamsError {
  const message = `the sink '${sink}' cannot store a result (${cause}); correct the pipeline and open the job again`;
  const code = codeOf(cause).endsWith('_TOO_LARGE')
    ? 'STREAMS_TOO_LARGE'
    : 'STREAMS_FUNCTION_FAILED';
  return new StreamsError(code, message, { cause });
}

export function deadLetterWrites(job: JobContext, rejected: Rejected): readonly StreamWrite[] {
  const { operator, message, cause } = rejected;
  const { key = '', value, timestamp } = message;
  const sink = job.deadLetters ?? ownSink(job.name);
  const error = String(cause).slice(0, MAX_TEXT_LENGTH);
  const origin = rejected.origin && { origin: originOf(job, rejected.origin) };
  const bare: DeadLetter = { job: job.name, operator, error, key, timestamp, ...origin };
  const shortened = { ...bare, key: key.slice(0, MAX_TEXT_LENGTH) };
  const checked: Sink = {
    writes(letters) {
      checkJson('a dead letter', letters);
      return sink.writes(letters);
    },
  };
  let failure: unknown;
  for (const letter of [{ ...bare, value }, { ...shortened, value }, shortened]) {
    const { writes, cause } = attempt(checked, [{ value: letter, timestamp }]);
    if (writes) return writes;
    failure = cause;
  }
  throw cannotStore('deadLetters', failure);
}

function ownSink(job: string): Sink {
  return {
    writes([message]) {
      if (exceedsJsonLength(message!.value, 4 * MAX_RECORD_BYTES)) {
        throw new RangeError('the dead letter is too large');
      }
      const records = [{ type: 'dead-letter', data: message!.value }];
      return [{ stream: deadLetterStream(job), records }];
    },
  };
}

function attempt(
  sink: Sink,
  messages: readonly SinkMessage[],
): { writes?: readonly StreamWrite[]; cause?: unknown } {
  try {
    return { writes: sink.writes(messages) };
  } catch (cause) {
    // No record is at fault if the sink is closed.
    if (codeOf(cause).endsWith('_CLOSED')) throw cause;
    return { cause };
  }
}
