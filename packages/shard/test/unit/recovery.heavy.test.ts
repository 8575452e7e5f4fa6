import { ManualClock } from '@ds/clock/memory';
import { Bookmark, type Kv, textKv } from '@ds/kv';
import { describe, expect, it } from 'vitest';
import { rebuildMap } from '../../src/index.ts';
import { FRUIT, keysOf, lossesOf, machine, problemsOf, type Shop, shop } from './machines.ts';
import { intercept, layoutOf } from './move-cluster.ts';

const fails = (call: Promise<unknown>, code: string, message: RegExp = /./) =>
  expect(call).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
const OLD_COPY = /old copy.*recover\(\)/;
const ACCEPT = { acceptDataLoss: true };

describe('a restored shard', () => {
  it('that missed only a split is reconciled without consent', async () => {
    const { kv, b, open } = await shop();
    const backup = b.backUp();
    await kv.split('p');
    await b.restore(backup);
    const fresh = await open();
    await fails(fresh.get('pear'), 'KV_UNAVAILABLE', OLD_COPY);
    expect(problemsOf(fresh)).toEqual(['stale-data b']);
    await fresh.recover();
    for (const router of [fresh, kv]) expect(await keysOf(router)).toEqual(FRUIT);
    expect(await lossesOf(fresh)).toEqual(['recent m..']);
    await fresh.clearLostWrites();
    expect(problemsOf(fresh)).toEqual([]);
  });

  it.each([
    ['m', 'b', 'plum', 'm..'],
    ['a', 'a', 'cherry', '..m'],
  ] as const)(
    'that missed a write is refused, with the map in %s',
    async (mapIn, id, key, span) => {
      const { kv, open, pass, ...machines } = await shop(mapIn);
      const backup = machines[id].backUp();
      await pass(2001);
      await kv.put(key, 'new');
      await pass(60_000);
      await machines[id].restore(backup);
      const fresh = await open();
      for (const router of [fresh, kv]) await fails(router.get(key), 'KV_UNAVAILABLE', OLD_COPY);
      await fails(fresh.recover(), 'SHARD_DATA_LOSS', /recent writes of the keys from/);
      await fresh.recover(ACCEPT);
      expect(await keysOf(kv)).toEqual(FRUIT);
      expect(await lossesOf(kv)).toEqual([`recent ${span}`]);
    },
  );

  it.each(['goes idle', 'closes', 'regains the witness'])(
    'that missed only a write just after its backup is refused, once the writer %s',
    async (ending) => {
      const clock = new ManualClock();
      const { kv, m, b, open, pass } = await shop('m', { clock });
      const idle = async () => {
        await clock.advance(2000);
        await pass(0);
      };
      const backup = b.backUp();
      await kv.put('plum', 'new');
      if (ending === 'regains the witness') {
        m.isDown = true;
        await idle();
        m.isDown = false;
      }
      await (ending === 'closes' ? kv.close() : idle());
      const written = b.bytesWritten();
      await idle();
      expect(b.bytesWritten()).toBe(written);
      await b.restore(backup);
      const fresh = await open();
      await fails(fresh.get('plum'), 'KV_UNAVAILABLE', OLD_COPY);
      // A copy from just after the write has the same watermark, so no loss is certain.
      await fresh.recover();
      expect(await lossesOf(fresh)).toEqual(['recent m..']);
    },
  );

  it('serves again without any step once its current disk is back', async () => {
    const { kv, b, pass } = await shop('m', { watermarkIntervalMs: 0 });
    const old = b.backUp();
    await kv.delete('pear');
    const current = b.backUp();
    await b.restore(old);
    await pass(60_000);
    await fails(kv.get('pear'), 'KV_UNAVAILABLE', OLD_COPY);
    await b.restore(current);
    expect(await kv.get('pear')).toBeUndefined();
    expect(problemsOf(kv)).toEqual([]);
  });

  it('gains no authority from a move, a split, a drain or an index', async () => {
    const { kv, b, open } = await shop('m', { indexes: { all: { keys: () => [1] } } });
    const backup = b.backUp();
    await kv.move({ gte: 'f', lt: 'm' }, 'b');
    await b.restore(backup);
    await fails(kv.move({ lt: 'b' }, 'b'), 'KV_UNAVAILABLE', OLD_COPY);
    await fails(kv.split('p'), 'KV_UNAVAILABLE', OLD_COPY);
    await fails(kv.drainShard('b'), 'KV_UNAVAILABLE', OLD_COPY);
    await fails(kv.index('all').build(), 'KV_UNAVAILABLE', OLD_COPY);
    await fails(kv.recover(), 'SHARD_DATA_LOSS', /all writes of the keys from "f" up to "m"/);
    await fails((await open()).get('fig'), 'KV_UNAVAILABLE', OLD_COPY);
  });

  it('is recognised by its seal while a dead mover has left it unsettled', async () => {
    const { kv, b, open, options } = await shop();
    let backup = b.backUp();
    let writes = 0;
    const dying = intercept(b.kv, async (write) => {
      // Lock, copy, seal, and then the ownership key that follows the commit.
      if (++writes === 2) backup = b.backUp();
      if (writes < 4) return write();
      await mover.close();
      throw new Error('the mover died');
    });
    const mover = await open({ shards: { ...options.shards, b: dying } });
    await fails(mover.move({ lt: 'm' }, 'b'), 'KV_CLOSED');
    expect(await layoutOf(kv)).toBe(':b m:b');
    await b.restore(backup);
    await fails(kv.recover(), 'SHARD_DATA_LOSS');
    await fails(kv.get('apple'), 'KV_UNAVAILABLE', OLD_COPY);
  });

  it('sets aside the records that have moved away, so that none comes back', async () => {
    const { kv, b } = await shop();
    const backup = b.backUp();
    await kv.move({ gte: 'p' }, 'a');
    await kv.delete('pear');
    await b.restore(backup);
    await kv.recover();
    expect(await lossesOf(kv)).toEqual(['recent m..p', 'b pear=old', 'b quince=old']);
    await kv.move({ gte: 'p' }, 'b');
    expect(await keysOf(kv)).toEqual(['apple', 'fig', 'melon', 'quince']);
    await fails(kv.drainShard('b'), 'SHARD_DATA_LOSS', /clearLostWrites/);
    await kv.clearLostWrites();
    await kv.drainShard('b');
  });
});

describe('a range that moved after the backup of its shard and the map', () => {
  it('is listed as lost, since the restored shard may have served it again', async () => {
    const { kv, m, a, b, open, options } = await shop();
    const backups = [m.backUp(), b.backUp()];
    await kv.move({ gte: 'm' }, 'a');
    await kv.close();
    a.isDown = true;
    await Promise.all([m.restore(backups[0]), b.restore(backups[1])]);
    const fresh = await open();
    // A delete leaves no record to set aside.
    await fresh.delete('pear');
    a.isDown = false;
    await fails(rebuildMap(options), 'SHARD_DATA_LOSS', /recent writes of the keys from "m" on/);
    await rebuildMap({ ...options, ...ACCEPT });
    expect(await lossesOf(fresh)).toEqual(['recent m..', 'b melon=old', 'b quince=old']);
  });

  it.each(['before', 'during'])(
    'is listed as lost if a map from %s the move has overtaken the epochs of the target',
    async (moment) => {
      const { kv, m, a, b, open, options } = await shop();
      let backups = [m.backUp(), b.backUp()];
      let writes = 0;
      const target = intercept(a.kv, (write) => {
        // The copy of the piece follows the lock.
        if (++writes === 2 && moment === 'during') backups = [m.backUp(), b.backUp()];
        return write();
      });
      const mover = await open({ shards: { ...options.shards, a: target } });
      await mover.move({ gte: 'm' }, 'a');
      await kv.delete('pear');
      await kv.put('melon', 'new');
      await Promise.all([kv.close(), mover.close()]);
      a.isDown = true;
      await Promise.all([m.restore(backups[0]), b.restore(backups[1])]);
      const fresh = await open();
      await fresh.cancelChange();
      for (const key of 'rstuvw') await fresh.split(key);
      a.isDown = false;
      await fails(fresh.recover(), 'SHARD_DATA_LOSS', /shard 'a'.*recent writes/);
      await fresh.recover(ACCEPT);
      expect(await lossesOf(fresh)).toEqual(['recent ..', 'a melon=new', 'a quince=old']);
    },
  );
});

describe('a recovery that is interrupted at any write', () => {
  /** Resolves to whether `recover` needed more than `writes` writes. */
  async function interrupt({ m, a, b, open }: Shop, writes: number): Promise<boolean> {
    const crash = new AbortController();
    let left = writes;
    const mortal = (kv: Kv) =>
      intercept(kv, async (write) => {
        if (left-- === 0) crash.abort();
        crash.signal.throwIfAborted();
        return write();
      });
    await using router = await open({
      map: mortal(m.kv),
      shards: { a: mortal(a.kv), b: mortal(b.kv) },
    });
    await router.recover({ ...ACCEPT, signal: crash.signal }).catch((error) => {
      expect(error).toBe(crash.signal.reason);
    });
    return crash.signal.aborted;
  }

  it('still lists a range whose move the map has forgotten', async () => {
    for (let writes = 0, isInterrupted = true; isInterrupted; writes += 1) {
      const all = await shop();
      const { kv, m, a, b, open } = all;
      const backups = [m.backUp(), b.backUp()];
      await kv.move({ gte: 'm' }, 'a');
      await kv.delete('pear');
      await kv.close();
      a.isDown = true;
      await Promise.all([m.restore(backups[0]), b.restore(backups[1])]);
      await using fresh = await open();
      for (const key of 'rstuvw') await fresh.split(key);
      a.isDown = false;
      isInterrupted = await interrupt(all, writes);
      await fresh.recover(ACCEPT);
      expect(await lossesOf(fresh), `after ${writes} writes`).toContain('recent ..');
    }
  });

  it('still lists its ranges if the map is then rebuilt', async () => {
    for (let writes = 0, isInterrupted = true; isInterrupted; writes += 1) {
      const all = await shop();
      const { kv, m, b, open, options } = all;
      const backup = b.backUp();
      await kv.put('plum', 'new');
      await kv.close();
      await b.restore(backup);
      const oldMap = m.backUp();
      isInterrupted = await interrupt(all, writes);
      await m.restore(oldMap);
      await rebuildMap({ ...options, ...ACCEPT });
      await using fresh = await open();
      await fresh.recover(ACCEPT);
      expect(await lossesOf(fresh), `after ${writes} writes`).toEqual(['recent m..']);
    }
  });
});

describe('a lost shard', () => {
  it('that is wiped under an open router never answers, and is never moved to or from', async () => {
    const { kv, b } = await shop();
    await b.restore();
    await fails(kv.get('pear'), 'SHARD_FOREIGN', /replaceShard/);
    await fails(kv.move({ lt: 'b' }, 'b'), 'SHARD_FOREIGN');
    await fails(kv.drainShard('b'), 'SHARD_FOREIGN');
    await kv.recover(ACCEPT);
    await fails(kv.get('pear'), 'SHARD_FOREIGN');
    expect(b.backUp().length).toBeLessThan(3);
    expect(kv.status().shards.map(({ health }) => health)).toEqual(['serving', 'foreign']);
  });

  it('is replaced with consent, and open routers follow even if it returns', async () => {
    const { kv, b, c, open, pass } = await shop();
    const application = await open();
    await application.get('pear');
    await fails(kv.replaceShard('b', { kv: c.kv, ...ACCEPT }), 'SHARD_IN_USE');
    b.isDown = true;
    await fails(kv.replaceShard('b', { address: 'c' }), 'SHARD_DATA_LOSS', /all writes.*"m" on/);
    await kv.replaceShard('b', { address: 'c', ...ACCEPT });
    await kv.replaceShard('b', { address: 'c', ...ACCEPT });
    await application.put('plum', 'new');
    b.isDown = false;
    await pass(60_000);
    for (const router of [kv, application, await open()]) {
      expect(await keysOf(router)).toEqual(['apple', 'fig', 'plum']);
    }
    expect(await lossesOf(kv)).toEqual(['all m..']);
  });

  it('is replaced by its backup on another host, but not by a foreign store', async () => {
    const { kv, b, c } = await shop();
    await c.restore(b.backUp());
    b.isDown = true;
    const staging = await shop();
    await fails(kv.replaceShard('b', { kv: staging.b.kv, ...ACCEPT }), 'SHARD_FOREIGN');
    await kv.replaceShard('b', { address: 'c', ...ACCEPT });
    expect([await keysOf(kv), await lossesOf(kv)]).toEqual([FRUIT, ['recent m..']]);
  });

  it('is rejected under a fixed map too, until the map is rebuilt', async () => {
    const weak = async () => {
      const each = await machine();
      return {
        ...each,
        kv: { ...each.kv, guarantees: { ...each.kv.guarantees, conditions: false } },
      };
    };
    const [a, b] = [await weak(), await weak()];
    const { m, open, options } = await shop('m', {
      shards: { a: a.kv, b: b.kv },
      connect: undefined,
    });
    await b.restore();
    await fails(open(), 'SHARD_FOREIGN', /rebuildMap/);
    await fails(rebuildMap(options), 'SHARD_DATA_LOSS');
    await rebuildMap({ ...options, ...ACCEPT });
    expect(await lossesOf(await open())).toEqual(['all m..']);
    await m.restore();
    await rebuildMap(options);
    expect(await lossesOf(await open())).toEqual(['all m..']);
  });
});

describe('a change', () => {
  it('of another router is cancelled, and that router gives up', async () => {
    const { kv, open } = await shop('m', { pieceBytes: 1, maxMoveBytesPerSecond: 10 });
    let cancelling: Promise<void> | undefined;
    const onProgress = () => void (cancelling ??= kv.cancelChange());
    await fails((await open()).drainShard('b', { onProgress }), 'SHARD_CANCELLED');
    await cancelling;
    expect(await layoutOf(kv)).toBe(':a pear:b');
    expect(kv.status().shards.map(({ state }) => state)).toEqual(['active', 'active']);
    expect(await keysOf(kv)).toEqual(FRUIT);
  });

  it('needs neither a dead shard that it does not involve, nor the plan that waits for it', async () => {
    const { kv, open, a, c } = await shop('m', { pieceBytes: 1 });
    const mover = await open();
    const onProgress = () => void mover.close();
    await fails(mover.move({ lt: 'm' }, 'b', { onProgress }), 'KV_CLOSED');
    a.isDown = true;
    await kv.addShard('c');
    expect(c.backUp().length).toBeGreaterThan(4);
    await kv.drainShard('c');
    a.isDown = false;
    expect(await keysOf(kv)).toEqual(FRUIT);
  });

  it('to a store whose failover can lose writes needs consent', async () => {
    const { options, open, b, c } = await shop();
    const lossy = (kv: Kv): Kv => ({ ...kv, health: async () => ({ lossyFailover: true }) });
    const kv = await open({ shards: { ...options.shards, b: lossy(b.kv) } });
    expect([kv.guarantees.lossyFailover, problemsOf(kv)]).toEqual([true, ['lossy-failover b']]);
    for (const change of [
      () => kv.move({}, 'b'),
      () => kv.drainShard('a'),
      () => kv.addShard('c', { kv: lossy(c.kv) }),
      () => kv.moveMap('b'),
    ]) {
      await fails(change(), 'KV_UNSUPPORTED', /acceptDataLoss/);
    }
    await kv.move({}, 'a');
    expect((await kv.balance({ minBytes: 0 })).steps).toEqual([]);
    await kv.move({}, 'b', ACCEPT);
    expect([await layoutOf(kv), await keysOf(kv)]).toEqual([':b', FRUIT]);
  });
});

describe('the map', () => {
  it('must be moved before its shard is drained, and routers find it after the erasure', async () => {
    const { kv, a, open, pass } = await shop('a');
    const idle = await open();
    await fails(kv.drainShard('a'), 'SHARD_HOLDS_MAP', /moveMap/);
    await kv.moveMap('b');
    await kv.drainShard('a');
    await a.restore();
    await pass(60_000);
    for (const router of [idle, await open()]) expect(await keysOf(router)).toEqual(FRUIT);
  });

  it('moves to another store and back, during a move of data and a watch', async () => {
    const { kv, m, c, open } = await shop('m', { pieceBytes: 1 });
    const [mover, watcher] = [await open(), await open()];
    const changes = textKv(watcher).watch('z')[Symbol.asyncIterator]();
    await changes.next();
    await Promise.all([mover.move({}, 'b'), kv.moveMap(c.kv, { address: 'c' })]);
    await kv.put('z', 'new');
    while ((await changes.next()).value.type !== 'put');
    await changes.return?.();
    await mover.moveMap(m.kv, { address: 'm' });
    await kv.split('q');
    c.isDown = true;
    expect(await layoutOf(await open())).toBe(':b q:b');
  });

  it.each(['lost', 'restored'])(
    'that was %s is rebuilt, and open routers follow',
    async (fault) => {
      const { kv, m, c, open, options } = await shop();
      const backup = m.backUp();
      await kv.addShard('c');
      await kv.move({ lt: 'b' }, 'b');
      const layout = await layoutOf(kv);
      await m.restore(fault === 'lost' ? [] : backup);
      await expect(open().then((fresh) => fresh.get('apple'))).rejects.toThrow(/rebuildMap/);
      await fails(rebuildMap(options), 'SHARD_DATA_LOSS', /pass every shard/);
      await rebuildMap({ ...options, shards: { ...options.shards, c: c.kv } });
      for (const router of [kv, await open()]) {
        expect([await layoutOf(router), await keysOf(router)]).toEqual([layout, FRUIT]);
        expect(problemsOf(router)).toEqual([]);
      }
    },
  );

  it.each(['lost', 'restored'])(
    'that was %s keeps its losses until they are cleared',
    async (fault) => {
      const { kv, m, a, b, options } = await shop();
      const backup = fault === 'lost' ? [] : m.backUp();
      const rebuilt = async (shards = options.shards) => {
        await m.restore(backup);
        await rebuildMap({ ...options, shards });
        return lossesOf(kv);
      };
      await b.restore();
      await kv.replaceShard('b', ACCEPT);
      expect(await rebuilt()).toEqual(['all m..']);
      await kv.drainShard('b');
      expect(await rebuilt({ a: a.kv })).toEqual(['all m..']);
      await kv.clearLostWrites();
      await kv.split('q');
      expect(await rebuilt({ a: a.kv })).toEqual([]);
    },
  );

  it('that was lost with its shard is rebuilt around an empty one', async () => {
    const { a, open, options } = await shop('a', { by: 'hash', slots: 2, splitAt: undefined });
    await a.restore();
    await fails(rebuildMap({ ...options, slots: 4 }), 'SHARD_MISMATCH');
    await rebuildMap({ ...options, ...ACCEPT });
    const kv = await open();
    expect(await keysOf(kv)).toEqual(FRUIT.filter((key) => kv.shardOf(key) === 'b'));
    expect(kv.status().problems[0]!.message).toMatch(/all writes of slots 0 to 0/);
  });

  it('of another installation is rejected if the id is given', async () => {
    const [production, staging] = [await shop(), await shop()];
    const { installationId } = production.kv.status();
    await fails(staging.open({ installationId }), 'SHARD_FOREIGN', /installationId/);
    expect(await keysOf(await production.open({ installationId }))).toEqual(FRUIT);
  });
});

it('the map and a bookmark do not grow with replaced shards', async () => {
  const { kv, m, b } = await shop();
  const bookmark = new Bookmark();
  const sizes: number[][] = [];
  for (let replaced = 0; replaced < 200; replaced += 1) {
    await b.restore();
    await kv.replaceShard('b', ACCEPT);
    await kv.put('pear', 'new', { bookmark });
    sizes.push([(await m.kv.health!()).usedBytes!, bookmark.toString().length]);
  }
  for (const i of [0, 1]) expect(sizes.at(-1)![i]).toBeLessThan(1.2 * sizes[0]![i]!);
});
