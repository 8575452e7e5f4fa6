/** Regression tests for bugs reported against other libraries. */
import { describe, expect, it } from 'vitest';
import { crc16 } from '../../src/hash/crc16.ts';
import {
  HashRing,
  Jump,
  nextView,
  preferenceList,
  Rendezvous,
  Slots,
  type View,
} from '../../src/index.ts';
import { keys, names, placements } from '../placements.ts';

/** The nodes of `user:0` to `user:23`, of eight with the seed 7: old and new programs agree. */
const known: Readonly<Record<string, string>> = {
  HashRing: '115215647200073653662447',
  MultiProbe: '115673436253514331225764',
  Rendezvous: '234076236053451131310024',
  Jump: '371130543171336506540743',
  Directory: '405655216700253655661217',
  KeyRanges: '000000000000000000000000',
  Maglev: '057330234547655342250670',
  Modulo: '353617563546742402535407',
  Slots: '103254761054761032547654',
  Ketama: '202720743205057552267102',
};

/** The keys of each node, of 20,000. */
function counts(view: View, keyOf = (i: number): string => `${i}`): number[] {
  const held = new Map(view.nodes.map(({ id }) => [id, 0]));
  for (let i = 0; i < 20_000; i += 1) {
    const { node } = view.ownerOf(keyOf(i));
    held.set(node, held.get(node)! + 1);
  }
  return [...held.values()];
}

describe('balance does not depend on the form of ids and keys', () => {
  // 3rd-Eden/node-hashring#3: the second of two machines got twice as much.
  it('128 instances on two machines: each machine has half', () => {
    const nodes = ['10.0.0.1', '10.0.0.2'].flatMap((host) =>
      Array.from({ length: 64 }, (_, i) => `${host}:${6379 + i}`),
    );
    const first = counts(new HashRing({ epoch: 1, nodes }))
      .slice(0, 64)
      .reduce((sum, count) => sum + count);
    expect(Math.abs(first / 10_000 - 1)).toBeLessThan(0.05);
  });

  // uber-node/ringpop-node#241: points were named `s1:1` + `1`, which another server had too.
  it('a name that continues another one has its own points', () => {
    const ring = new HashRing({ epoch: 1, nodes: ['s1:1', 's1:11', 's2:2', 's2:5'], points: 1000 });
    for (const count of counts(ring)) expect(Math.abs(count / 5_000 - 1)).toBeLessThan(0.12);
  });

  // serialx/hashring#21: all of a few short keys had one server.
  it('short keys of one kind are spread', () => {
    const nodes = ['192.168.0.246:11212', '192.168.0.247:11212', '192.168.0.249:11212'];
    const ring = new HashRing({ epoch: 1, nodes });
    const short = counts(ring, (i) => i.toString(36));
    for (const count of short) expect(count).toBeGreaterThan(5_000);
  });

  it('neighbouring seeds give rings that have nothing to do with each other', () => {
    const [one, other] = [1, 2].map((seed) => new HashRing({ epoch: 1, nodes: names(10), seed }));
    const same = keys.filter((key) => one!.ownerOf(key).node === other!.ownerOf(key).node);
    expect(same.length / keys.length).toBeLessThan(0.2);
  });
});

// pragmaticalabs/pragmatica#1324, apache/pekko#3279, zeromicro/go-zero#5595: a colliding point was
// lost, or belonged to the node added last.
it('a point shared by two nodes survives the removal of either', () => {
  const all = names(300);
  const ring = new HashRing({ epoch: 1, nodes: all, points: 1_000 });
  const positions = [...ring.borders()];
  const shared = positions.filter((position, i) => position === positions[i + 1]);
  expect(shared.length).toBeGreaterThan(0);
  for (const position of shared.slice(0, 3)) {
    const owner = ring.locate(position);
    const heir = ring.locate(position, (node) => node === owner);
    const nodeAt = (gone: number): string | undefined => {
      const left = nextView(ring, {
        epoch: 2,
        nodes: all.filter((id) => id !== ring.nodes[gone]!.id),
      });
      return left.nodes[left.locate(position)]?.id;
    };
    expect(nodeAt(owner)).toBe(ring.nodes[heir]!.id);
    expect(nodeAt(heir)).toBe(ring.nodes[owner]!.id);
  }
});

// twitter/twemproxy#80, envoyproxy/envoy#22558: ejecting a server moved keys of healthy ones.
it.each(Object.entries(placements))('%s: excluding a node moves only its own keys', (_, make) => {
  const view = make({ epoch: 1, nodes: names(5) });
  for (const key of keys) {
    const position = view.positionOf(key);
    const owner = view.locate(position);
    for (const out of view.nodes.keys()) {
      const node = view.locate(position, (other) => other === out);
      if (out === owner) expect(node).not.toBe(owner);
      else expect(node).toBe(owner);
    }
  }
});

// grobian/carbon-c-relay#310: sorted as text, server 10 came before server 2.
it('jump: a tenth and an eleventh node take keys, and change no others', () => {
  let view = new Jump({ epoch: 0, nodes: ['node-1'] });
  for (let count = 2; count <= 12; count += 1) {
    const nodes = Array.from({ length: count }, (_, i) => `node-${i + 1}`);
    const grown = nextView(view, { epoch: count, nodes });
    for (const key of keys) {
      const { node } = grown.ownerOf(key);
      if (node !== `node-${count}`) expect(node).toBe(view.ownerOf(key).node);
    }
    view = grown;
  }
});

// bitwalker/libring#39: a list of two had one node, for some keys.
it.each(Object.entries(placements))('%s: two copies on two nodes, for every key', (_, make) => {
  const nodes = ['a@localhost', 'b@localhost'];
  const view = make({ epoch: 1, nodes });
  for (const key of keys) expect(preferenceList(view, key, 2).toSorted()).toEqual(nodes);
});

// ykayacan/hashing-utils#17: the weighted one always gave the same node.
it('rendezvous: equal weights other than 1 are equal shares', () => {
  const nodes = names(20).map((id) => ({ id, weight: 5 }));
  for (const count of counts(new Rendezvous({ epoch: 1, nodes }))) {
    expect(Math.abs(count / 1_000 - 1)).toBeLessThan(0.2);
  }
});

// redis/ioredis#2172, redisson/redisson#2896, Kong/resty-redis-cluster#35.
it('slots: braces that enclose nothing are letters like others', () => {
  const slots = new Slots({ epoch: 1, nodes: ['a'] });
  for (const key of ['{test', 'A}B{C', '{}', 'x{}{tag}', 'x{}y}', '}{', '{']) {
    expect(slots.positionOf(key)).toBe(crc16(key) % 16_384);
  }
  // redis/redis#6027
  expect(slots.positionOf("a{'1':{'i32':1}}")).toBe(5_540);
});

// andrasq/consistent-hash-js#5: each process had a ring of its own.
it.each(Object.entries(placements))(
  '%s: placement is stable across processes and releases',
  (name, make) => {
    const view = make({ epoch: 1, nodes: names(8), seed: 7 });
    const places = keys.slice(0, 24).map((key) => view.ownerOf(key).node.at(-1));
    expect(places.join('')).toBe(known[name]);
  },
);
