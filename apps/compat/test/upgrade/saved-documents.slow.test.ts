/** Saves, stores, journals and tabs that the previous release and the current one use in turn. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ManualClock } from '@ds/clock/memory';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { openLsm } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { openClientListener } from '@ds/transport-ws';
import { beforeAll, describe, expect, it } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-documents.ts';

type Release = typeof current;

/** Typed key by key, it has enough operations and bytes for a checkpoint. */
const PAGE = 'Some ordinary words. '.repeat(200);
const access = () => 'write' as const;
const sourceOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const isSkipped = !hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true';

/** Starts a server, has a client of the same release type, and stops both. Returns what it found. */
async function visit(
  release: Release,
  backend: object,
  clock: ManualClock,
  words: string,
): Promise<string> {
  const network = new MemoryNetwork({ clock });
  const options = { transport: network.join('server'), clock, access, ...backend };
  const rooms = new release.Rooms(options as never);
  const document = new release.Document({
    replica: crypto.randomUUID(),
    schema: { note: release.text() },
  });
  const room = release.joinRoom(document, { name: 'a', transport: network.join('client'), clock });
  const until = async (holds: () => boolean): Promise<void> => {
    do {
      await clock.run(50);
      await new Promise(setImmediate);
    } while (!holds());
  };

  await until(() => room.status.isLoaded);
  const found = document.value.note;
  for (const key of words) document.change(({ note }) => note.insert(note.length, key));
  await until(() => room.status.isSaved);
  room.leave();
  await until(() => true);
  let isClosed = false;
  const closed = rooms.close().finally(() => (isClosed = true));
  await until(() => isClosed);
  await closed;
  return found;
}

describe.skipIf(isSkipped)('documents beside the previous release', { timeout: 280_000 }, () => {
  let directory: string;
  let released: Release;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ds-released-documents-'));
    const checkout = join(directory, PREVIOUS_RELEASE);
    const file = join(directory, 'released.mjs');
    extractRelease(PREVIOUS_RELEASE, checkout);
    await bundle(sourceOf('released-documents.ts'), checkout, file);
    released = await import(pathToFileURL(file).href);
    return () => rmSync(directory, { recursive: true, force: true });
  }, 120_000);

  it('a store and a pruned save open in the previous release, and again in ours', async () => {
    const data = join(directory, 'data');
    mkdirSync(data);
    const visitStore = async (release: Release, words: string): Promise<string> => {
      await using store = await openLsm(join(data, 'rooms'));
      return await visit(release, { store }, new ManualClock(), words);
    };
    await visitStore(released, PAGE);
    expect(await visitStore(current, PAGE)).toBe(PAGE);

    const optionsOf = ({ pruning, text }: Release) => ({
      replica: 1,
      schema: { note: text() },
      pruning,
    });
    const own = new current.Document(optionsOf(current));
    own.change(({ note }) => note.set(PAGE));
    own.clearUndo();
    own.prune(new Map());
    own.change(({ note }) => note.delete(0, 5));
    writeFileSync(join(data, 'own'), own.save());
    const loadOwn = () =>
      released.Document.load(readFileSync(join(data, 'own')), optionsOf(released));

    expect([loadOwn().value, loadOwn().updateSince()]).toEqual([own.value, own.updateSince()]);
    expect(await visitStore(released, '!')).toBe(PAGE + PAGE);
    expect(await visitStore(current, '')).toBe(`${PAGE}${PAGE}!`);
  });

  it('a journal with attachments opens in both releases', async () => {
    const clock = new ManualClock();
    await using journal = await openJournal({ store: new MemoryStore(), clock });
    await visit(current, { journal }, clock, PAGE);
    const types: string[] = [];
    for await (const page of journal.read({ stream: 'crdt-rooms/room/a' })) {
      types.push(...page.map(({ type }) => type));
    }
    expect(types.slice(-2)).toEqual(['part', 'snapshot']);
    expect(await visit(released, { journal }, clock, '!')).toBe(PAGE);
    expect(await visit(current, { journal }, clock, '')).toBe(`${PAGE}!`);
  });

  it.for(BROWSERS)(
    'tabs of both share IndexedDB, and join the servers of both, in %s',
    async (name, context) => {
      context.skip(lacksBrowser(name), `no ${name}`);
      await using stack = new AsyncDisposableStack();
      const query = new URLSearchParams();
      for (const release of [released, current]) {
        const store = new MemoryStore();
        await visit(release, { store }, new ManualClock(), PAGE);
        const listen = { host: '127.0.0.1', port: 0 };
        const authenticate = () => ({ id: 'user' });
        const transport = stack.use(
          await openClientListener({ self: 'server', listen, authenticate }),
        );
        const rooms = new release.Rooms({ transport, store, access });
        stack.defer(() => rooms.close());
        query.append('port', `${transport.port}`);
      }

      const assets = { 'released.js': readFileSync(join(directory, 'released.mjs')) };
      const run = await BrowserRun.serve(name, { page: sourceOf('documents-page.ts') }, assets);
      stack.defer(() => run.close());
      run.launch(`/page?${query}`);
      const note = `${'a'.repeat(2_000)}b${'c'.repeat(201)}defg`;
      expect(await run.next()).toEqual({
        storage: { images: [true, true, true, true, true], notes: [note, note] },
        joined: ['!', '!!', '!', '!!'].map((end) => PAGE + end),
      });
    },
  );
});
