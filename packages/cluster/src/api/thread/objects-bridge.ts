/** `cluster.objects` on the application's thread. Bodies are streamed between the threads. */
import { isPlainObject } from '@ds/internal';
import type { Body, ObjectContent, PutOptions, ReplicatedObjects } from '@ds/objects';
import { type CallContext, type Calls, type Handler, trimmed } from './cross-thread-calls.ts';
import { argumentsOf, type Forwarded, invoke, splitOptions } from './forward-method.ts';

interface ObjectsCall extends Forwarded {
  readonly store: string;
  readonly method: string;
}

/** In a put, this replaces a body that is streamed. */
interface Upload {
  readonly stream: number;
  /** Whether the stream returns the annotation, which a function computes after the last piece. */
  readonly returnsAnnotation: boolean;
}

type SentContent = Omit<ObjectContent, 'body' | 'bytes' | 'text'> & { readonly stream: number };

export function objectsBridge(
  calls: Calls,
  store: string,
  status: ReplicatedObjects['status'],
): ReplicatedObjects {
  const call = async <T>(method: string, leading: unknown[], given: unknown): Promise<T> => {
    const [options, context] = splitOptions(method, given);
    const name = method === 'get' || method === 'upload' ? `objects.${method}` : 'objects.call';
    const request: ObjectsCall = { store, method, leading, options };
    return calls.call<T>(name, request, context).catch(asObjectsError);
  };
  const close = async (): Promise<void> => {};
  return {
    async put(key, body, options) {
      const annotation = options?.annotation;
      const returnsAnnotation = typeof annotation === 'function';
      const pieces = typeof body === 'string' || body instanceof Uint8Array ? [body] : body;
      const isStream = Symbol.asyncIterator in Object(pieces) || Symbol.iterator in Object(pieces);
      if (!isStream || (pieces !== body && !returnsAnnotation)) {
        return call('put', [key, trimmed(body)], options);
      }
      // The store sees a new stream for each call, so only this side can tell one that was read.
      const { spend } = await import('@ds/objects/internal');
      spend(body);
      let failure: { readonly error: unknown } | undefined;
      const stream = calls.offer(async function* () {
        try {
          yield* pieces;
          return returnsAnnotation ? annotation() : undefined;
        } catch (error) {
          failure = { error };
          throw error;
        }
      });
      const sent = returnsAnnotation ? { ...options, annotation: undefined } : options;
      try {
        return await call('upload', [key, { stream, returnsAnnotation } satisfies Upload], sent);
      } catch (error) {
        // The caller gets its own error, and not a clone.
        throw failure ? failure.error : error;
      } finally {
        calls.release(stream);
      }
    },
    async get(key, options) {
      const sent = await call<SentContent | undefined>('get', [key], options);
      if (sent === undefined) return undefined;
      const { stream, ...info } = sent;
      const body = calls.read<Uint8Array>(stream, options?.signal);
      const { markSpent } = await import('@ds/objects/internal');
      const { next } = body;
      body.next = () => {
        markSpent(body);
        return next();
      };
      const bytes = (): Promise<Uint8Array> => concatenate(body, info.end - info.start);
      const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
      return { ...info, body, bytes, text: async () => decoder.decode(await bytes()) };
    },
    head: (key, options) => call('head', [key], options),
    list: (options) => call('list', [], options),
    copy: (from, to, options) => call('copy', [from, to], options),
    delete: (key, options) => call('delete', [key], options),
    locate: (key, options) => call('locate', [key], options),
    repair: (options) => call('repair', [], options),
    status,
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** Without a thread, the store is closed together with its member, and says so itself. */
async function asObjectsError(cause: unknown): Promise<never> {
  if (Object(cause).code !== 'CLUSTER_CLOSED') throw cause;
  const { ObjectsError } = await import('@ds/objects');
  throw new ObjectsError('OBJECTS_CLOSED', 'the object store is closed', { cause });
}

async function concatenate(body: AsyncIterable<Uint8Array>, length: number): Promise<Uint8Array> {
  const whole = new Uint8Array(length);
  let filled = 0;
  for await (const piece of body) {
    whole.set(piece, filled);
    filled += piece.length;
  }
  if (filled < length) throw new TypeError('the body was already read; call get() again');
  return whole;
}

/** The other end, on the member's thread. */
export function objectsHandlers(
  calls: Calls,
  stores: ReadonlyMap<string, ReplicatedObjects>,
): Record<string, Handler> {
  const run = <T>(call: ObjectsCall, context: CallContext): Promise<T> =>
    invoke(stores.get(call.store)!, call.method, argumentsOf(call, context));
  return {
    'objects.call': run,
    'objects.get': async (call: ObjectsCall, context): Promise<SentContent | undefined> => {
      const content = await run<ObjectContent | undefined>(call, context);
      if (content === undefined) return undefined;
      const { body, bytes: _bytes, text: _text, ...info } = content;
      return { ...info, stream: calls.offer(() => body) };
    },
    'objects.upload': (call: ObjectsCall, context) => {
      const [key, upload, given]: [string, Upload, PutOptions] = argumentsOf(call, context);
      let annotation: string | undefined;
      async function* pieces(): AsyncGenerator<Uint8Array> {
        annotation = yield* calls.read<Uint8Array>(upload.stream);
      }
      const isLate = upload.returnsAnnotation && isPlainObject(given);
      const options = isLate ? { ...given, annotation: () => annotation } : given;
      return stores.get(call.store)!.put(key, pieces() satisfies Body, options);
    },
  };
}
