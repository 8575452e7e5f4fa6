import { Readable } from 'node:stream';
import { ReadableStream } from 'node:stream/web';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type ObjectStore, openDirectoryObjects } from '../../src/index.ts';

type Stream = AsyncIterable<Uint8Array>;

const pieces = () => ['head', 'tail'].map((text) => new TextEncoder().encode(text));

/** Each row opens a stream, and can read its first piece without ending it. */
const STREAMS: Record<string, (objects: ObjectStore) => Promise<[Stream, () => Promise<unknown>]>> =
  {
    async 'a web stream'() {
      const stream = ReadableStream.from(pieces());
      const reader = () => stream.values({ preventCancel: true });
      return [stream, () => Array.fromAsync(first(reader()))];
    },
    async 'a Node stream'() {
      const stream = Readable.from(pieces());
      return [stream, () => Array.fromAsync(first(stream.iterator({ destroyOnReturn: false })))];
    },
    async "another object's body"(objects) {
      await objects.put('source', pieces());
      const { body } = (await objects.get('source'))!;
      return [body, () => body[Symbol.asyncIterator]().next()];
    },
  };

async function* first(stream: Stream): Stream {
  for await (const piece of stream) return yield piece;
}

describe.each(Object.entries(STREAMS))('%s', (_, open) => {
  const openObjects = () =>
    openDirectoryObjects({ fileSystem: new MemoryFileSystem(), directory: 'data' });

  it('is stored whole if nobody has read it', async () => {
    await using objects = await openObjects();
    const [stream] = await open(objects);
    await objects.put('file', stream);
    expect(await (await objects.get('file'))!.text()).toBe('headtail');
  });

  it.each(['hashed', 'sniffed'])('is refused after it was %s', async (how) => {
    await using objects = await openObjects();
    await objects.put('file', 'former');
    const [stream, sniff] = await open(objects);
    await (how === 'hashed' ? Array.fromAsync(stream) : sniff());

    await expect(objects.put('file', stream)).rejects.toThrow('the body was already read');
    expect(await (await objects.get('file'))!.text()).toBe('former');
  });
});
