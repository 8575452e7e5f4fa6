/**
 * Another runtime, or the next version of a library, may have other private fields, or the same ones
 * with another meaning. The packages therefore use none, apart from the listed exceptions.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { expect, it } from 'vitest';
import { members } from '../setup/workspace.mjs';

/** Not the `._tcp.` of a DNS name. */
const PRIVATE_FIELD = /[\w)\]?!]\._(?!tcp\b)[a-zA-Z]/;

const EXCEPTIONS = [
  // Next.js passes a cache handler the request's headers under this name, and under no other.
  'cache/src/next/cache-handler.ts',
  // node-redis has no public way to read its key prefix or the settings of a Sentinel's connections.
  'cache/src/redis/clients.ts',
  // `_write` and `_writev` are Node's documented interface for implementing a stream.
  'gateway/src/backends/backend-connection.ts',
  // Only read, to close a stalled handshake. The pool of `pg` announces no client that is connecting.
  'internal/src/postgres/pool.ts',
  // avsc's types are extended through these methods. The peer dependency admits only version 5.
  'kv/src/avro/corrections.ts',
  'kv/src/avro/value-path.ts',
  // The key prefix of node-redis again, which can change the hash slot of a key.
  'ratelimit/src/redis/shards.ts',
  // These methods are abstract-level's documented interface for implementing a database.
  'storage-level/src/open-errors.ts',
  'storage-level/src/store-level.ts',
];

it('no package reads or writes a private field of a library', () => {
  const users = members('packages').flatMap(({ name, dir }) =>
    readdirSync(join(dir, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .filter((file) => PRIVATE_FIELD.test(readFileSync(join(dir, 'src', file), 'utf8')))
      .map((file) => `${name}/src/${file.replaceAll(sep, '/')}`),
  );
  expect(users.sort()).toEqual(EXCEPTIONS);
});
