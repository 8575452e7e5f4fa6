/** Placement matches other clients, so existing data is found. */
import { describe, expect, it } from 'vitest';
import { Ketama, Slots } from '../../src/index.ts';
import { jump } from '../../src/jump.ts';
import { knownAnswers } from './known-answers.ts';

describe('ketama', () => {
  knownAnswers('hashring-ketama.txt.gz', (text) => {
    const nodes = [1, 2, 3, 4, 5].map((weight) => ({ id: `0.0.0.${weight}`, weight }));
    const ring = new Ketama({ epoch: 1, nodes, client: 'libketama' });
    const rows = text.trimEnd().split('\n');
    expect(rows.length).toBe(100_000);
    for (const row of rows) {
      const [key = '', server] = row.split(' ');
      if (ring.ownerOf(key).node !== server) expect.fail(`${row}: got ${ring.ownerOf(key).node}`);
    }
  });

  knownAnswers('hashring-libmemcached.json', (text) => {
    const weights = [600, 300, 200, 350, 1000, 800, 950, 100];
    const ring = new Ketama({
      epoch: 1,
      nodes: weights.map((weight, i) => ({ id: `10.0.1.${i + 1}:11211`, weight })),
    });
    const rows = JSON.parse(text) as [string, number, number, string][];
    expect(rows.length).toBe(99);
    for (const [key, hash, , host] of rows) {
      expect([key, ring.positionOf(key), ring.ownerOf(key).node]).toEqual([
        key,
        hash,
        `${host}:11211`,
      ]);
    }
    // Its hash lies after the last point, so it goes to the first.
    expect(ring.positionOf('VDEAAAAA').toString(16)).toBe('fffcd1b5');
    const first = ring.locate(0);
    expect(ring.ownerOf('VDEAAAAA').node).toBe(ring.nodes[first]?.id);
  });

  // Results of `memcached_server_by_key` in libmemcached 1.1.4 for `ключ-0` to `ключ-59`, after
  // `memcached_behavior_set` of KETAMA_WEIGHTED or KETAMA.
  it.each([
    ['libmemcached', 1, '203000003301333130210211002103320202332001211033202021022020'],
    ['libmemcached-ketama', 1, '221033313322031203022333112010200003030310232303333213000200'],
    ['libmemcached', 3, '131133200121133300200013203301202010002312113001011111300030'],
    ['libmemcached-ketama', 3, '000130330211231132012031300133103022000201220021202220000030'],
  ] as const)('%s, with a first weight of %i', (client, weight, expected) => {
    const ids =
      weight === 1
        ? ['10.0.0.1:11211', '10.0.0.2:11211', '10.0.0.3:11212', 'cache.example:11211']
        : ['a:11211', 'b:11211', 'c:11213', 'd:11211'];
    const weights = weight === 1 ? [1, 1, 1, 1] : [3, 1, 2, 2];
    const nodes = ids.map((id, i) => ({ id, weight: weights[i]! }));
    const ring = new Ketama({ epoch: 1, nodes, client });
    const servers = Array.from({ length: 60 }, (_, i) =>
      ids.indexOf(ring.ownerOf(`ключ-${i}`).node),
    );
    expect(servers.join('')).toBe(expected);
  });

  // With 7 and with 25 servers hashring 3.2.0 differs from libketama: 39 or 40 digests each.
  it.each([
    [7, 'k32=2 k201=6 k206=4 k222=0 k230=1 k360=0 k460=6 k622=2'],
    [25, 'k32=6 k73=24 k112=17 k171=11 k201=0 k222=6 k296=9 k329=24'],
  ])('hashring of npm, with %i servers', (count, expected) => {
    const nodes = Array.from({ length: count }, (_, i) => `10.0.0.${i}:11211`);
    const ring = new Ketama({ epoch: 1, nodes, client: 'hashring' });
    const keys = expected.split(' ').map((pair) => pair.split('='));
    for (const [key = '', server] of keys)
      expect(ring.ownerOf(key).node).toBe(nodes[Number(server)]);
  });

  it('memcached 2.2.2 of npm, with 7 servers of which three have another port', () => {
    const nodes = Array.from({ length: 7 }, (_, i) => `10.0.0.${i}:${i % 3 ? 11_211 : 11_212}`);
    const ring = new Ketama({ epoch: 1, nodes, client: 'memcached' });
    const servers = Array.from({ length: 60 }, (_, i) => nodes.indexOf(ring.ownerOf(`k${i}`).node));
    expect(servers.join('')).toBe('605105236025015123211136101235255404534335223550033020156345');
  });

  it('libketama: 320 points of two servers, and the key that its documentation follows', () => {
    const ring = new Ketama({
      epoch: 1,
      nodes: [
        { id: '127.0.0.1:11211', weight: 600 },
        { id: '127.0.0.1:11212', weight: 400 },
      ],
      client: 'libketama',
    });
    expect(ring.positionOf('test')).toBe(3_446_378_249);
    const points = [...ring.borders()];
    expect(points.find((point) => point >= 3_446_378_249)).toBe(3_454_255_383);
    expect(ring.ownerOf('test').node).toBe('127.0.0.1:11211');
    expect(points.length).toBe(320);
  });
});

// ultrabug/uhashring#6: two of these servers share a point, and removing one broke the ring.
it('servers that share a point of a ketama ring come and go', () => {
  const all = ['172.31.1.0', '172.31.1.125', '172.31.1.202'];
  const make = (nodes: string[]): Ketama => new Ketama({ epoch: 1, nodes, client: 'libketama' });
  const points = [...make(all).borders()];
  expect(new Set(points).size).toBeLessThan(points.length);
  for (const gone of all) {
    const [before, after] = [make(all), make(all.filter((id) => id !== gone))];
    for (let i = 0; i < 1_000; i += 1) {
      const { node } = before.ownerOf(`${i}`);
      if (node !== gone) expect(after.ownerOf(`${i}`).node).toBe(node);
    }
  }
});

describe('jump', () => {
  knownAnswers('jump.json', (text) => {
    const { golden100, cases, sequences } = JSON.parse(text) as {
      golden100: number[];
      cases: [string, number, number][];
      sequences: Record<string, number[]>;
    };
    const bucketOf = (key: bigint, buckets: number): number =>
      jump(Number(key & 0xffffffffn), Number(key >> 32n), buckets);
    expect(golden100.map((_, key) => bucketOf(BigInt(key), 100))).toEqual(golden100);
    for (const [key, buckets, bucket] of cases) expect(bucketOf(BigInt(key), buckets)).toBe(bucket);
    for (const [name, buckets] of Object.entries(sequences)) {
      const key = BigInt(/key (\w+)/.exec(name)?.[1] ?? '');
      expect(buckets.map((_, i) => bucketOf(key, i + 1))).toEqual(buckets);
    }
  });
});

describe('the slots of Redis Cluster', () => {
  const slots = new Slots({ epoch: 1, nodes: ['a', 'b', 'c'] });

  it('are those of its specification', () => {
    expect(slots.positionOf('foo')).toBe(12_182);
    expect(slots.positionOf('{user1000}.following')).toBe(slots.positionOf('user1000'));
    expect(slots.positionOf('foo{}{bar}')).not.toBe(slots.positionOf('bar'));
    expect(slots.positionOf('foo{{bar}}zap')).toBe(slots.positionOf('{bar'));
    expect(slots.positionOf('foo{bar}{zap}')).toBe(slots.positionOf('bar'));
    expect(slots.positionOf(new TextEncoder().encode('x{bar}'))).toBe(slots.positionOf('bar'));
  });
});

it('a Ketama ring with too many nodes is refused without quadratic work', () => {
  // Summing the weights once for each node would take minutes.
  const nodes = Array.from({ length: 60_000 }, (_, nth) => `cache-${nth}`);
  expect(() => new Ketama({ epoch: 1, nodes })).toThrow('points');
});
