import { sweepValidation } from '@ds/internal/sweep';
import { openKv } from '@ds/kv';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import * as conformance from '../../src/conformance.ts';
import * as objects from '../../src/index.ts';
import { listAll } from '../../src/listing.ts';
import * as s3 from '../../src/s3.ts';
import { CREDENTIALS, openInMemory, viewOf } from '../subjects.ts';

const { signal } = new AbortController();
const close = (store: objects.ObjectStore) => store.close();
/** The sweep replaces such an argument as a whole, and leaves its members alone. */
const opaque = <T extends object>(port: T): T => Object.create(port);

const objectsAndInternals = { ...objects, listAll };
sweepValidation(objectsAndInternals, {
  ObjectsError: 'made by stores alone',
  listAll: {
    call: (...args: Parameters<typeof listAll>) => listAll(...args).next(),
    args: async () => [opaque(await openInMemory()), { prefix: 'a', after: 'a', signal }],
  },
  openDirectoryObjects: {
    // Without this file system, a mutated call would create a real directory.
    call: (options: objects.DirectoryObjectsOptions) =>
      objects.openDirectoryObjects(options && { ...options, fileSystem: new MemoryFileSystem() }),
    args: () => [{ directory: 'objects', readOnly: false }],
    close,
    methods: {
      put: {
        args: () => ['a', 'body', { contentType: 'a/b', metadata: { a: 'b' }, size: 4, signal }],
        anyKey: ['2.metadata'],
      },
      get: { args: () => ['a', { start: 1, end: 2, signal }] },
      head: { args: () => ['a', { signal }] },
      list: { args: () => [{ prefix: 'a', delimiter: '/', after: 'a', cursor: 'YQ', limit: 5 }] },
      delete: { args: () => ['b', { signal }] },
    },
  },
  openReplicatedObjects: {
    call: (options: objects.ReplicatedObjectsOptions) =>
      objects.openReplicatedObjects(options && { ...options, fileSystem: new MemoryFileSystem() }),
    args: async () => [
      {
        kv: opaque(await openKv({ store: new MemoryStore() })),
        transport: new MemoryNetwork().join('a1'),
        view: viewOf(['a1']),
        directory: 'chunks',
        name: 'files',
        replicas: 1,
        chunkBytes: 1000,
        timeoutMs: 10_000,
        repairIntervalMs: 60_000,
        retentionMs: 0,
      },
    ],
    close,
    methods: {
      locate: { args: () => ['a', { signal }] },
      repair: { args: () => [{ scrub: true, retentionMs: 0, removeOrphans: false, signal }] },
    },
  },
});

sweepValidation(s3, {
  connectS3: 'it needs a server; test/s3/client.slow.test.ts checks its options',
  s3Handler: {
    args: async () => [
      {
        buckets: { files: await openInMemory() },
        credentials: { ...CREDENTIALS },
        maxObjectBytes: 9,
      },
    ],
    anyKey: ['0.buckets', '0.buckets.files'],
  },
});

const suite = { describe() {}, it() {}, expect() {}, create() {}, largeBytes: 200_000 };

sweepValidation(conformance, { objectStoreConformance: { args: () => [suite], anyKey: ['0'] } });
