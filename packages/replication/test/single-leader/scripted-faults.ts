/**
 * Scripted schedules: public bug reports against other leader-based stores, and rare faults. Each
 * one throws if the store misbehaves. The planted bugs run them too.
 */
import assert from 'node:assert/strict';
import { Bookmark, type ReadOptions, textKv, update, type WriteOptions } from '@ds/kv';
import { World } from '@ds/sim';
import { Deployment, type DeploymentOptions, lostKeys, text } from './deployment.ts';

const UNAVAILABLE = { code: 'KV_UNAVAILABLE' };
const UNCERTAIN = { code: 'KV_UNCERTAIN' };
const FAILED = { code: /^KV_(UNAVAILABLE|UNCERTAIN)$/ };
const STALE = { consistency: 'stale' } as const;

/** Three voters led by `a`, with calls that run the world until they settle. */
class Script extends Deployment {
  static async start(settings: Partial<DeploymentOptions> = {}): Promise<Script> {
    const defaults = { replicas: ['a', 'b', 'c'], leader: 'a', timeoutMs: 1_000 };
    const script = new Script(new World({ seed: 1 }), { ...defaults, ...settings });
    await script.level();
    return script;
  }

  put(id: string, key: string, value: string, options: WriteOptions = {}): Promise<string> {
    return this.run(this.node(id).put(key, value, options));
  }

  async get(id: string, key: string, options: ReadOptions = {}): Promise<string | undefined> {
    return (await this.run(textKv(this.node(id)).get(key, options)))?.value;
  }

  promote(id: string, force = false): Promise<void> {
    return this.run(this.node(id).promote({ force }));
  }

  isolate(...ids: string[]): void {
    this.world.partition([ids, this.ids.filter((id) => !ids.includes(id))]);
  }

  async restart(id: string): Promise<void> {
    this.world.restart(id);
    await this.until(() => this.running().includes(id), `${id} does not start`);
  }

  /** Heals the network, and asserts that every node then holds `expected`. */
  async expectEverywhere(key: string, expected: string | undefined): Promise<Script> {
    this.world.heal();
    await this.level();
    for (const id of this.ids) assert.equal(await this.get(id, key, STALE), expected, `on ${id}`);
    return this;
  }
}

type Schedule = () => Promise<Script>;

/** Runs `schedule` twice: it must return the anomaly without a bookmark, and not with one. */
function sessionGuarantee(
  showsAnomaly: (script: Script, bookmark: Bookmark | undefined) => Promise<boolean>,
): Schedule {
  return async () => {
    const start = () => Script.start({ mode: 'asynchronous' });
    assert.equal(await showsAnomaly(await start(), undefined), true);
    const script = await start();
    assert.equal(await showsAnomaly(script, new Bookmark()), false);
    return script;
  };
}

/** Whether a session read on the lagging `c`, which reconnects shortly, misses the key. */
async function missesKey(script: Script, bookmark: Bookmark | undefined): Promise<boolean> {
  script.world.after(100, () => script.world.heal());
  return (await script.get('c', 'k', { consistency: 'session', bookmark })) === undefined;
}

/** Whether a failover that discards the key lets the session write a successor to it. */
async function writesAfterLoss(script: Script, bookmark: Bookmark | undefined): Promise<boolean> {
  await script.promote('b');
  await script.put('b', 'next', '2', { bookmark }).catch((error) => {
    assert.equal(error.code, 'KV_INVALID_BOOKMARK');
  });
  assert.equal(await script.get('b', 'k'), undefined);
  return (await script.get('b', 'next')) !== undefined;
}

export const SCHEDULES: Readonly<Record<string, Schedule>> = {
  // redis/redis#6062
  async 'a handover under load loses no asynchronous write'() {
    const script = await Script.start({ mode: 'asynchronous', syncMs: 5 });
    script.world.link('a', 'b').configure({ delay: { kind: 'constant', ms: 30 } });
    const acknowledged: string[] = [];
    for (let at = 0; at < 60; at += 1) {
      const put = () => script.node('a').put(`k${at}`, 'v');
      const record = () => acknowledged.push(`k${at}`);
      script.world.after(5 * at, () => put().then(record, (error) => acknowledged.push(error)));
    }
    await script.world.runFor(50);
    await script.run(script.node('a').handOver('b'));
    await script.until(() => acknowledged.length === 60, 'writes are pending');
    await script.level();
    assert.deepEqual(script.leaders(), ['b']);
    const { entries } = await script.run(textKv(script.node('b')).range());
    assert.deepEqual(new Set(entries.map(({ key }) => key)), new Set(acknowledged));
    assert.deepEqual(await script.run(lostKeys(script.node('a'))), []);
    return script;
  },

  // redis/redis#12570
  async 'a node of an older epoch leads only if the operator accepts the loss'() {
    const script = await Script.start({ mode: 'asynchronous', replicas: ['a', 'b'] });
    script.world.crash('a');
    await script.promote('b', true);
    await script.put('b', 'k', 'on b');
    script.world.crash('b');
    await script.restart('a');
    await assert.rejects(script.put('a', 'k', 'on a'), UNAVAILABLE);
    await assert.rejects(script.promote('a'), UNAVAILABLE);
    await script.promote('a', true);
    await script.put('a', 'k', 'on a');
    return script;
  },

  // patroni/patroni#1054
  async 'a replica with all acknowledged writes leads, although the former leader is ahead'() {
    const script = await Script.start({ mode: 'synchronous', replicas: ['a', 'b'] });
    const lock = new AbortController();
    const leading = script.node('a').lead({ token: 5, signal: lock.signal });
    await script.until(() => script.node('a').status().epoch >= 5, 'a does not take the lock');
    await script.put('a', 'k', 'acknowledged');
    script.isolate('a');
    await assert.rejects(script.put('a', 'tail', 'unacknowledged'), UNCERTAIN);
    lock.abort();
    await script.run(leading);
    script.world.heal();
    assert.ok(script.node('a').status().position > script.node('b').status().position);
    void script.node('b').lead({ token: 6, signal: new AbortController().signal });
    await script.until(() => script.leaders().join() === 'b', 'b does not take over');
    return script.expectEverywhere('k', 'acknowledged');
  },

  // Automattic/mongoose#6799
  async 'a watcher continues across a failover and misses nothing'() {
    const script = await Script.start();
    const seen: Record<string, string[]> = { a: [], c: [] };
    for (const [id, keys] of Object.entries(seen)) {
      void (async () => {
        for await (const change of script.node(id).watch('k')) {
          keys.push('key' in change ? text(change.key) : change.type);
        }
      })();
    }
    await script.world.runFor(10);
    await script.put('a', 'k1', 'v');
    script.isolate('a');
    await script.promote('b');
    await script.put('b', 'k2', 'v');
    await script.expectEverywhere('k2', 'v');
    await script.put('a', 'k3', 'v');
    await script.expectEverywhere('k3', 'v');
    const expected = ['current', 'k1', 'k2', 'k3'];
    assert.deepEqual(seen, { a: expected, c: expected });
    return script;
  },

  // GitHub's incident of October 2018
  async 'a deposed leader neither acknowledges a write nor serves a linearizable read'() {
    const script = await Script.start();
    await script.put('a', 'k', 'old');
    // `a` still reaches `c`, which must refuse it.
    script.world.block('a', 'b');
    script.world.block('b', 'a');
    script.world.block('c', 'a');
    await script.promote('b');
    await script.put('b', 'k', 'new');
    const calls = [script.node('a').get('k'), script.node('a').put('k', 'split')];
    await script.run(Promise.all(calls.map((call) => assert.rejects(call, FAILED))));
    return script.expectEverywhere('k', 'new');
  },

  // cloudnative-pg/cloudnative-pg#1688
  async 'a stale replica is promoted only with the writes that it missed'() {
    const script = await Script.start();
    script.world.crash('c');
    await script.put('a', 'k', 'acknowledged');
    script.world.crash('a');
    script.world.crash('b');
    await script.restart('c');
    await assert.rejects(script.promote('c'), UNAVAILABLE);
    await script.restart('b');
    await script.promote('c');
    assert.equal(await script.get('c', 'k'), 'acknowledged');
    return script;
  },

  // PostgreSQL exposes a commit whose wait for the standby was cancelled.
  async 'a cancelled write stays invisible while it is not replicated'() {
    const script = await Script.start();
    await script.put('a', 'k', 'old');
    script.isolate('a');
    const caller = new AbortController();
    script.world.after(50, () => caller.abort());
    await assert.rejects(script.put('a', 'k', 'new', { signal: caller.signal }), UNCERTAIN);
    assert.equal(await script.get('a', 'k', STALE), 'old');
    const { entries } = await script.run(textKv(script.node('a')).range({}, STALE));
    assert.equal(entries[0]?.value, 'old');
    await script.restart('a');
    assert.notEqual(await script.get('a', 'k', STALE), 'new');
    return script;
  },

  // MySQL bug 99370
  async 'the unacknowledged tail of a former leader is listed, and does not come back'() {
    const script = await Script.start();
    script.isolate('a');
    await assert.rejects(script.put('a', 'tail', 'v'), UNCERTAIN);
    script.world.crash('a');
    await script.promote('b');
    await script.restart('a');
    await script.expectEverywhere('tail', undefined);
    await script.promote('a');
    assert.deepEqual(await script.run(lostKeys(script.node('a'))), ['tail']);
    return script.expectEverywhere('tail', undefined);
  },

  // MySQL's semi-synchronous replication turns asynchronous after a timeout.
  async 'a timeout never lowers the acknowledgement level'() {
    const script = await Script.start({ mode: 'synchronous' });
    script.world.crash('c');
    for (const key of ['first', 'second', 'third']) {
      await assert.rejects(script.put('a', key, 'v'), FAILED);
    }
    return script;
  },

  // Jepsen's analysis of MariaDB Galera Cluster 12.1
  async 'a power loss on all nodes loses no commit, and concurrent updates are not lost'() {
    const script = await Script.start({ syncMs: 20 });
    const increments = script.ids.map((id) =>
      update(textKv(script.node(id)), 'n', (value) => String(Number(value ?? 0) + 1), {
        clock: script.incarnation(id).clock,
        random: script.incarnation(id).random,
      }),
    );
    await script.run(Promise.all(increments));
    for (const id of script.ids) script.world.crash(id);
    for (const id of ['b', 'c']) await script.restart(id);
    await script.promote('b');
    assert.equal(await script.get('b', 'n'), '3');
    return script;
  },

  // An unused replication slot fills the disk of PostgreSQL.
  async 'an absent follower does not make the log grow, and returns through a snapshot'() {
    const script = await Script.start({ maxLogBytes: 4_096 });
    await script.put('a', 'deleted', 'v');
    await script.level();
    script.world.crash('c');
    await script.run(script.node('a').delete('deleted'));
    for (let at = 0; at < 60; at += 1) await script.put('a', 'k', String(at).padEnd(1_000));
    const bytes = [...script.incarnation('a').store.range()].reduce(
      (sum, { value }) => sum + value.length,
      0,
    );
    assert.ok(bytes < 20_000, `the leader stores ${bytes} bytes`);
    await script.restart('c');
    await script.expectEverywhere('deleted', undefined);
    return script.expectEverywhere('k', '59'.padEnd(1_000));
  },

  // pouchdb/pouchdb#1240 and #3999
  async 'a follower that loses power while catching up neither skips nor starts over'() {
    const script = await Script.start({ nodes: ['a', 'b', 'c', 'r'], syncMs: 10 });
    for (let round = 0; round < 5; round += 1) {
      await script.level();
      const { position } = script.node('r').status();
      const puts = [0, 1, 2].map((at) => script.node('a').put(`k${round}.${at}`, 'v'));
      await script.world.runUntil(() => script.node('r').status().position > position, {
        withinMs: 1_000,
      });
      await script.restart('r');
      assert.ok(script.node('r').status().position >= position - 3);
      await script.run(Promise.all(puts));
    }
    await script.level();
    assert.equal((await script.run(script.node('r').range({}, STALE))).entries.length, 15);
    return script;
  },

  async 'a voter that lost its disk does not help elect a stale replica'() {
    const script = await Script.start();
    script.isolate('c');
    await script.put('a', 'k', 'acknowledged');
    script.isolate('a');
    script.loseDisk('b');
    await assert.rejects(script.promote('c'), UNAVAILABLE);
    script.world.heal();
    await script.promote('c');
    return script.expectEverywhere('k', 'acknowledged');
  },

  async 'a first leader that lost its disk does not start a second history'() {
    const script = await Script.start();
    await script.put('a', 'k', 'acknowledged');
    script.loseDisk('a');
    await script.world.runFor(2_000);
    await script.promote('b');
    return script.expectEverywhere('k', 'acknowledged');
  },

  async 'a former leader whose tail is older than the log still lists its lost writes'() {
    const script = await Script.start({ mode: 'asynchronous', maxLogBytes: 4_096 });
    script.isolate('a');
    await script.put('a', 'lost', 'v');
    await script.promote('b');
    for (let at = 0; at < 20; at += 1) {
      for (const id of ['a', 'b']) await script.put(id, `${id}${at}`, 'v'.repeat(1_000));
    }
    await script.expectEverywhere('lost', undefined);
    assert.equal(new Set(await script.run(lostKeys(script.node('a')))).size, 21);
    return script;
  },

  async 'a stale read does not make a bookmark forget its lost write'() {
    const script = await Script.start({ mode: 'asynchronous' });
    const bookmark = new Bookmark();
    script.isolate('a');
    await script.put('a', 'k', 'lost', { bookmark });
    await script.promote('b');
    await script.put('b', 'other', 'v');
    for (const consistency of ['stale', 'session'] as const) {
      const read = script.get('b', 'k', { consistency, bookmark });
      await assert.rejects(read, { code: 'KV_INVALID_BOOKMARK' });
    }
    return script;
  },

  async 'a read replica that was offered the lock reports an outage as KV_UNAVAILABLE'() {
    const script = await Script.start({ nodes: ['a', 'b', 'c', 'r'] });
    await script.run(script.node('a').close());
    script.loseDisk('r');
    await script.until(() => script.running().includes('r'), 'r does not start');
    await script.run(script.node('r').lead({ token: 9, signal: new AbortController().signal }));
    await assert.rejects(script.get('r', 'k'), UNAVAILABLE);
    return script;
  },

  async 'an isolated asynchronous leader cannot remove the voters that may replace it'() {
    const script = await Script.start({ mode: 'asynchronous' });
    script.isolate('a');
    await assert.rejects(script.run(script.node('a').setReplicas(['a', 'b'])), UNCERTAIN);
    await script.promote('c');
    await script.put('c', 'k', 'v');
    await script.expectEverywhere('k', 'v');
    assert.deepEqual(script.node('a').status().replicas, ['a', 'b', 'c']);
    return script;
  },

  'read-your-writes needs a bookmark': sessionGuarantee(async (script, bookmark) => {
    script.isolate('c');
    await script.put('a', 'k', '1', { bookmark });
    return missesKey(script, bookmark);
  }),

  'monotonic reads need a bookmark': sessionGuarantee(async (script, bookmark) => {
    script.isolate('c');
    await script.put('a', 'k', '1');
    assert.equal(await script.get('a', 'k', { bookmark }), '1');
    return missesKey(script, bookmark);
  }),

  'monotonic writes need a bookmark': sessionGuarantee(async (script, bookmark) => {
    script.isolate('a');
    await script.put('a', 'k', '1', { bookmark });
    return writesAfterLoss(script, bookmark);
  }),

  'writes-follow-reads needs a bookmark': sessionGuarantee(async (script, bookmark) => {
    script.isolate('a');
    await script.put('a', 'k', '1');
    assert.equal(await script.get('a', 'k', { bookmark }), '1');
    return writesAfterLoss(script, bookmark);
  }),
};
