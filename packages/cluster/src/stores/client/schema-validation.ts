/**
 * Validates the values that a handle writes, and stores the schema's output.
 *
 * Reads are not validated. A stricter schema would otherwise make old records unreadable, stop every
 * scan and feed at the first of them, and prevent their repair by `update`.
 */

import { argument, callable, show } from '@ds/internal';
import { type Input, KvError, type Write } from '@ds/kv';
import { TxnError } from '@ds/txn';
import type {
  SchemaIssue,
  SchemaResult,
  StandardSchema,
} from '../../interfaces/standard-schema.ts';
import type { StoreHandle, StoreTransaction } from '../../interfaces/store.ts';
import { SCOPE } from '../transaction-outbox.ts';

type Handle = StoreHandle<unknown, Input>;
type Transaction = StoreTransaction<unknown, Input>;
type Result = SchemaResult<unknown>;

const MAX_LISTED_ISSUES = 3;
const MAX_ISSUE_LENGTH = 200;
const encoder = new TextEncoder();

/** Replaces methods of `handle`. Under a synchronous schema, writes keep their call order. */
export function withSchema(handle: Handle, schema: StandardSchema): Handle {
  const { put, batch, transaction } = handle;
  const validate = (value: unknown): Result | Promise<Result> =>
    schema['~standard'].validate(value);

  return Object.assign(handle, {
    async put(key, value, options) {
      const result = validate(value);
      return put(key, outputOf(key, isPending(result) ? await result : result), options);
    },
    async batch(writes, options) {
      // The store reports a batch that is not an array, and its malformed writes.
      if (!Array.isArray(writes)) return batch(writes, options);
      const given: Write<unknown>[] = [...writes];
      const started = given.map((write) =>
        write?.type === 'put' ? validate(write.value) : undefined,
      );
      const results = started.some(isPending) ? await Promise.all(started) : started;
      const parsed = given.map((write, index) =>
        write?.type === 'put'
          ? { ...write, value: outputOf(write.key, results[index] as Result, index) }
          : write,
      );
      return batch(parsed, options);
    },
    async increment() {
      const message =
        'increment is applied by the replicas, which cannot check a schema; use update() of @ds/kv, or a handle without the schema';
      throw new KvError('KV_UNSUPPORTED', message);
    },
    async transaction(body, options) {
      argument('transaction: the body', body, callable);
      return transaction((tx) => runValidated(tx, body, validate), options);
    },
  } satisfies Partial<Handle>);
}

/**
 * Keeps the rules of a transaction although a validation may be asynchronous: every call waits for
 * the validations before it, and an invalid value aborts the attempt even if `body` catches the error.
 */
async function runValidated<T>(
  tx: Transaction,
  body: (tx: Transaction) => T | PromiseLike<T>,
  validate: (value: unknown) => Result | Promise<Result>,
): Promise<T> {
  let validations: Promise<unknown> = Promise.resolve();

  function inOrder<R>(call: () => Promise<R>): Promise<R> {
    const result = validations.then(call);
    // The transaction reports the failure of a call that is not awaited.
    result.catch(() => {});
    return result;
  }

  async function parse(key: Input, value: unknown): Promise<unknown> {
    const result = await validate(value);
    if (!result.issues) return result.value;
    const facts = { keys: [key], cause: result.issues };
    throw new TxnError('TXN_INVALID_VALUE', describe(key, result.issues), facts);
  }

  const result = await body({
    ...{ [SCOPE]: Object(tx)[SCOPE] },
    attempt: tx.attempt,
    get signal() {
      return tx.signal;
    },
    // All arguments are passed on, so that `tx` rejects the options that it lacks.
    get: (...given) => inOrder(() => tx.get(...given)),
    range: (...given) => inOrder(() => tx.range(...given)),
    query: (...given) => inOrder(() => tx.query(...given)),
    delete: (...given) => inOrder(() => tx.delete(...given)),
    put(key, value, options) {
      let output: unknown;
      const parsing = parse(key, value).then((parsed) => {
        output = parsed;
      });
      validations = Promise.all([validations, parsing]);
      return inOrder(() => tx.put(key, output, options));
    },
  });
  await validations;
  return result;
}

function isPending(result: Result | Promise<Result> | undefined): result is Promise<Result> {
  return typeof Object(result).then === 'function';
}

function outputOf(key: Input, result: Result, index?: number): unknown {
  if (!result.issues) return result.value;
  const facts = { key: typeof key === 'string' ? encoder.encode(key) : key, index };
  throw new KvError('KV_INVALID_VALUE', describe(key, result.issues), {
    ...facts,
    cause: result.issues,
  });
}

function describe(key: Input, issues: readonly SchemaIssue[]): string {
  const listed = issues.slice(0, MAX_LISTED_ISSUES).map(({ path = [], message }) => {
    const fields = Array.from(path, (part) => String(typeof part === 'object' ? part.key : part));
    const text = fields.length === 0 ? message : `${fields.join('.')}: ${message}`;
    return text.slice(0, MAX_ISSUE_LENGTH);
  });
  if (issues.length > listed.length) listed.push(`and ${issues.length - listed.length} more`);
  return `the value of key ${show(key)} does not match the schema (${listed.join('; ')}); nothing was written`;
}
