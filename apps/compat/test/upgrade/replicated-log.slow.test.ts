/** Single-leader stores and chains upgrade one node at a time under load, and roll back. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { openKv, textKv } from '@ds/kv';
import * as current from '@ds/replication';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const RELEASE = PREVIOUS_RELEASE;
const NODES = ['a', 'b', 'c'];
/** Enough for a node to trim its epoch table, which 0.3.0 never did. */
const EPOCHS = 270;
const EPOCH_TABLE = Uint8Array.of(0x65);

type Version = Pick<typeof current, 'openChain' | 'openSingleLeader'>;
type Node = current.Chain | current.SingleLeader;

/** Release 0.3.0, which has no option `bootstrap`. */
let untrimmed: Version;

/** Nodes of either version, on one network and a manual clock. */
class Site {
  readonly clock = new ManualClock({ wallMs: 1.8e12 });
  readonly disks = new Map<string, MemoryStore>();
  readonly running = new Map<string, { kv: Node; transport: Transport }>();
  readonly #network = new MemoryNetwork({ clock: this.clock, latencyMs: 1 });
  readonly #authority = openKv({
    store: new MemoryStore({ clock: this.clock }),
    clock: this.clock,
  });
  readonly #random = seededRandom(1, 'ids');
  readonly #topology: string;

  constructor(topology: string) {
    this.#topology = topology;
  }

  async start(id: string, version: Version): Promise<void> {
    const { clock } = this;
    if (!this.disks.has(id)) this.disks.set(id, new MemoryStore({ clock }));
    const transport = this.#network.join(id);
    const common = { cluster: 'shop', transport, store: this.disks.get(id)!, clock };
    // The short log makes a node that was down take a snapshot.
    const options = { ...common, random: this.#random, maxLogBytes: 1024, timeoutMs: 800 };
    const kv = await (this.#topology === 'chain'
      ? version.openChain({
          ...options,
          authority: await this.#authority,
          nodes: NODES,
          leaseMs: 100,
        })
      : version.openSingleLeader({
          ...options,
          ...(version !== untrimmed && { bootstrap: true }),
          replicas: NODES,
          leader: 'a',
        }));
    this.running.set(id, { kv, transport });
  }

  async stop(id: string): Promise<void> {
    const { kv, transport } = this.running.get(id)!;
    this.running.delete(id);
    await kv.close();
    await transport.close();
  }

  node(id: string): Node {
    return this.running.get(id)!.kv;
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await sleep(this.clock, 2);
  }

  /** Waits until every node takes part, and has committed what any had at the call. */
  async ready(): Promise<void> {
    const all = () => NODES.map((id) => this.node(id).status());
    const goal = Math.max(1, ...all().map(({ committed }) => committed));
    await this.until(() =>
      all().every(
        (each) => ('leased' in each ? each.leased : each.voting) && each.committed >= goal,
      ),
    );
  }

  /** Starts an epoch, in which the single leader is `id`. */
  async newEpoch(id: string, version: Version): Promise<void> {
    const node = this.node(id);
    if ('promote' in node) return node.promote({ force: true });
    await this.stop(id);
    await this.start(id, version);
    await this.ready();
  }

  /** Advances the clock until `work` ends, and then stops the nodes. */
  async run(work: () => Promise<void>): Promise<void> {
    const { clock } = this;
    let isDone = false;
    const result = work()
      .then(() => Promise.all([...this.running.keys()].map((id) => this.stop(id))))
      .finally(() => (isDone = true));
    const advance = async (): Promise<void> => {
      for (; !isDone; await new Promise(setImmediate)) {
        if (clock.monotonic() > 120_000) throw new Error('the cluster is stuck');
        clock.advance(Math.max(0, Math.min(20, clock.nextDeadline - clock.monotonic())));
      }
    };
    await Promise.all([result, advance()]);
  }
}

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(`nodes of ${RELEASE}`, () => {
  let work: string;
  let released: Version;

  async function importRelease(version: string): Promise<Version> {
    const [checkout, file] = [join(work, version), join(work, `${version}.mjs`)];
    extractRelease(version, checkout);
    await bundle(join(import.meta.dirname, 'released-log.ts'), checkout, file);
    return import(pathToFileURL(file).href);
  }

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'ds-replicated-log-'));
    released = await importRelease(RELEASE);
    untrimmed = await importRelease('0.3.0');
  });
  afterAll(() => rmSync(work, { recursive: true, force: true }));

  test.for([
    ['single-leader', 'abc'],
    ['single-leader', 'cba'],
    ['chain', 'abc'],
    ['chain', 'cba'],
  ] as const)(
    'a %s store upgrades and rolls back in the order %s, and loses no acknowledged write or delete',
    async ([topology, order]) => {
      const site = new Site(topology);
      /** The acknowledged state of each key whose last write has a known outcome. */
      const expected = new Map<string, string | undefined>();
      let isLoaded = true;
      const client = async (id: string): Promise<void> => {
        for (let count = 0; isLoaded; count += 1, await sleep(site.clock, 30)) {
          if (!site.running.has(id)) continue;
          const [kv, key] = [textKv(site.node(id)), `${id}/${count}`];
          try {
            await kv.put(key, 'v');
            if (count % 3 === 0) await kv.delete(key);
            expected.set(key, count % 3 === 0 ? undefined : 'v');
          } catch (error) {
            expect(['KV_UNAVAILABLE', 'KV_UNCERTAIN', 'KV_CLOSED']).toContain(Object(error).code);
          }
        }
      };
      const progress = async (): Promise<void> => {
        const goal = expected.size + 20;
        await site.until(() => expected.size >= goal);
      };

      await site.run(async () => {
        for (const id of NODES) await site.start(id, released);
        await site.ready();
        await site.newEpoch('a', released);
        const version = await site.node('a').put('old', 'value');
        const clients = NODES.map(client);
        for (const release of [current, released]) {
          for (const id of order) {
            await progress();
            await site.stop(id);
            await sleep(site.clock, 600);
            await site.start(id, release);
            await site.ready();
          }
        }
        await progress();
        isLoaded = false;
        await Promise.all(clients);

        const { installationId } = site.node('a').status();
        expect(installationId).toBeDefined();
        for (const id of NODES) {
          const kv = textKv(site.node(id));
          const found = new Map((await kv.range()).entries.map(({ key, value }) => [key, value]));
          expect([...expected].filter(([key, value]) => found.get(key) !== value)).toEqual([]);
          expect((await kv.get('old', { consistency: 'stale' }))?.version).toBe(version);
          expect(site.node(id).status()).toMatchObject({ installationId, problems: [] });
        }
      });
    },
  );

  test.for(['single-leader', 'chain'])(
    'the disks of a %s store of 0.3.0 keep their versions when their epoch table is trimmed',
    async (topology) => {
      const site = new Site(topology);
      const tableBytes = () => NODES.map((id) => site.disks.get(id)!.get(EPOCH_TABLE)!.length);
      await site.run(async () => {
        for (const id of NODES) await site.start(id, untrimmed);
        await site.ready();
        await site.newEpoch('a', untrimmed);
        const version = await site.node('a').put('old', 'value');
        while (site.node('a').status().epoch < EPOCHS) await site.newEpoch('a', untrimmed);
        const [before] = tableBytes();
        for (const id of NODES) await site.stop(id);
        for (const id of NODES) await site.start(id, current);
        await site.ready();
        await site.node('a').put('new', 'value');
        await site.until(() => Math.max(...tableBytes()) < before!);
        for (const id of NODES) {
          expect((await site.node(id).get('old', { consistency: 'stale' }))?.version).toBe(version);
        }
      });
    },
  );
});
