/** Epochs and input validation. */
import { describe, expect, it } from 'vitest';
import {
  Directory,
  HashRing,
  HashringError,
  Jump,
  KeyRanges,
  Maglev,
  MultiProbe,
  newerView,
  nextView,
  ownerSince,
  planMigration,
  Rendezvous,
  Slots,
  type View,
} from '../../src/index.ts';
import { keys, placements } from '../placements.ts';

const ring = new HashRing({ epoch: 1, nodes: ['a', 'b', 'c'] });

describe('epochs', () => {
  it('the newer view wins, and two different ones of an epoch are an error', () => {
    const later = nextView(ring, { epoch: 5, nodes: ['a', 'b'] });
    expect(newerView(ring, later)).toBe(later);
    expect(newerView(later, ring)).toBe(later);
    expect(newerView(ring, new HashRing({ seed: 0, nodes: ['c', 'b', 'a'], epoch: 1 }))).toBe(ring);
    for (const other of [
      new HashRing({ epoch: 1, nodes: ['a', 'b'] }),
      new HashRing({ epoch: 1, nodes: ['a', 'b', 'c'], points: 10 }),
      new Rendezvous({ epoch: 1, nodes: ['a', 'b', 'c'] }),
    ]) {
      expect(() => newerView(ring, other as HashRing)).toThrow(HashringError);
    }
    expect(() => nextView(ring, { epoch: 1, nodes: ['a'] })).toThrow('above 1, got 1');
  });

  // facebook/mcrouter#202: a server came back and served what it had from before.
  it('ownerSince reveals that a returning node has stale data', () => {
    const { node } = ring.ownerOf('user:42');
    const away = nextView(ring, { epoch: 2, nodes: ring.nodes.filter(({ id }) => id !== node) });
    const back = nextView(away, { epoch: 3, nodes: ring.nodes });
    const still = nextView(back, { epoch: 4, nodes: [...ring.nodes, { id: 'z', weight: 0 }] });
    expect(ownerSince([ring, away, back, still], 'user:42')).toEqual({ node, epoch: 3 });
    expect(ownerSince([ring], 'user:42')).toEqual({ node, epoch: 1 });
    expect(() => ownerSince([back, away], 'user:42')).toThrow('the newest last');
  });
});

describe('input validation', () => {
  it.each(Object.entries(placements))('%s: nodes and keys of every kind', (_, make) => {
    const refused = (nodes: unknown): string => {
      try {
        make({ epoch: 1, nodes: nodes as string[] });
        return 'taken';
      } catch (error) {
        return `${error}`;
      }
    };
    expect(refused([])).toMatch(/HashringError: \w+: no node has a weight/);
    expect(refused([{ id: 'a', weight: 0 }])).toMatch('no node has a weight');
    expect(refused(['a', 'b', 'a'])).toMatch(/RangeError: \w+: two nodes are 'a'/);
    for (const weight of [-1, Number.NaN, Number.POSITIVE_INFINITY, '2']) {
      expect(refused([{ id: 'a', weight }])).toMatch(
        'weight must be a finite number of at least 0',
      );
    }
    expect(refused('a,b')).toMatch('nodes must be an array');
    const view = make({ epoch: 1, nodes: ['a', 'b', { id: 'c', weight: 0 }] });
    for (const key of ['', 'x'.repeat(1_000_000), '\ud800', '\udc00\ud800', '\0', '__proto__']) {
      const { node } = view.ownerOf(key);
      expect(['a', 'b']).toContain(node);
      expect(view.ownerOf(new TextEncoder().encode(key)).node).toBe(node);
    }
    expect(() => view.ownerOf(42 as never)).toThrow('the key must be a string or a Uint8Array');
  });

  it.each(Object.entries(placements))('%s: a weight of a million, beside one of 1', (_, make) => {
    const nodes = [{ id: 'a', weight: 1e6 }, 'b'];
    let view: View;
    try {
      view = make({ epoch: 1, nodes });
    } catch (error) {
      expect(error).toBeInstanceOf(RangeError);
      return;
    }
    const later = nextView(view, { epoch: 2, nodes: [...nodes, 'c'] });
    expect(keys.filter((key) => view.ownerOf(key).node !== 'a').length).toBeLessThan(3);
    expect(keys.filter((key) => later.ownerOf(key).node !== 'a').length).toBeLessThan(3);
  });

  it('a ring without points is rejected', () => {
    const members = { epoch: 1, nodes: ['a', 'b'], points: 0 };
    for (const Placement of [HashRing, MultiProbe, Directory]) {
      expect(() => new Placement(members)).toThrow('a ring needs 1 to 2097152 whole points');
    }
  });

  it('a point owns its own position, and the next point owns the following one', () => {
    const borders = [...ring.borders()];
    const ownersAt = borders.map((position) => ring.locate(position));
    borders.forEach((position, i) => {
      if (i > 0) expect(ring.locate(borders[i - 1]! + 1)).toBe(ownersAt[i]);
      expect(ring.locate(position - 1)).toBe(ownersAt[i]);
    });
  });

  it('a view shares nothing with its user', () => {
    const owners: [string, string][] = [['k', 'a']];
    const view = new Directory({ epoch: 1, nodes: ['a', 'b'], owners });
    owners[0]![1] = 'b';
    owners.push(['l', 'b']);
    expect(JSON.parse(JSON.stringify(view)).owners).toEqual([['k', 'a']]);
    expect(() => (view.nodes as unknown[]).push('c')).toThrow(TypeError);
  });

  it('a table that a view shows cannot be changed', () => {
    const members = { epoch: 1, nodes: ['a', 'b'] };
    const { owners } = new Directory({ ...members, owners: [['k', 'a']] });
    for (const table of [
      owners,
      owners[0],
      new Slots(members).owners,
      new Slots(members).owners[0],
      new KeyRanges(members).owners,
      new KeyRanges(members).owners[0],
      new Jump(members).buckets,
    ]) {
      expect(() => (table as unknown[]).push('b')).toThrow(TypeError);
    }
  });

  it('the view of one kind is not taken for another', () => {
    const sent = JSON.parse(JSON.stringify(new Rendezvous({ epoch: 1, nodes: ['a'] })));
    expect(() => new HashRing(sent)).toThrow('kind must be HashRing, got "Rendezvous"');
  });
});

describe('tables', () => {
  it('key ranges split and merge, and compare as bytes do', () => {
    const one = new KeyRanges({ epoch: 1, nodes: ['a', 'b'], owners: [['', 'a']] });
    const two = one.split(2, 'm', 'b');
    expect(
      ['', 'l', 'lz', 'm', 'z', '\u{1f600}'].map((key) => two.ownerOf(key).node).join(''),
    ).toBe('aaabbb');
    const three = two.split(3, '\u{1f600}', 'a').split(4, 'c');
    expect(three.owners).toEqual([
      ['', 'a'],
      ['c', 'a'],
      ['m', 'b'],
      ['\u{1f600}', 'a'],
    ]);
    // In UTF-16 this one would come after the emoji.
    expect(three.ownerOf('\uffee').node).toBe('b');
    expect(three.merge(5, 'm').owners.length).toBe(3);
    expect(planMigration(one, two)).toEqual([{ from: 'a', to: 'b', parts: [{ start: 'm' }] }]);
    expect(() => two.merge(3, 'x')).toThrow('no range');
    expect(() => new KeyRanges({ epoch: 1, nodes: ['a'], owners: [['b', 'a']] })).toThrow(
      "begin with ''",
    );
    expect(() => new KeyRanges({ epoch: 1, nodes: ['a'], owners: [['', 'b']] })).toThrow("'b'");
  });

  it('a range that begins before others is given to another node by a split at its start', () => {
    const owners = ['', 'm', 't'].map((start) => [start, 'a'] as const);
    const ranges = new KeyRanges({ epoch: 1, nodes: ['a', 'b'], owners });
    for (const [i, [start]] of owners.entries()) {
      const expected = owners.toSpliced(i, 1, [start, 'b'] as never);
      expect(ranges.split(2, start, 'b').owners).toEqual(expected);
    }
  });

  it('a directory has its entries, and a ring for all else', () => {
    const nodes = ['a', 'b', 'c'];
    const { node } = ring.ownerOf('vip');
    const other = nodes.find((id) => id !== node)!;
    const view = new Directory({ epoch: 1, nodes, owners: [['vip', other]] });
    expect(view.ownerOf('vip').node).toBe(other);
    expect(view.ownerOf('user:42').node).toBe(ring.ownerOf('user:42').node);
    const later = nextView(view, { epoch: 2, nodes: nodes.filter((id) => id !== other) });
    expect(later.ownerOf('vip').node).toBe(node);
  });

  it('a directory tells keys apart that differ in a byte order mark, and has each once', () => {
    const nodes = ['a', 'b'];
    const owners = [
      ['k', 'a'],
      ['\ufeffk', 'b'],
    ] as const;
    const view = new Directory({ epoch: 1, nodes, owners });
    for (const [key, node] of owners) {
      expect(view.ownerOf(key).node).toBe(node);
      expect(view.ownerOf(new TextEncoder().encode(key)).node).toBe(node);
    }
    const doubled = [...owners, ['k', 'b']] as const;
    expect(() => new Directory({ epoch: 1, nodes, owners: doubled })).toThrow('twice');
  });

  it('the hash tag of bytes is the one of their text', () => {
    const slots = new Slots({ epoch: 1, nodes: ['a'] });
    for (const key of ['x}{tag}', '{tag}y', '{}{tag}', '{tag', 'tag}', 'x{tag}{other}']) {
      expect(slots.positionOf(new TextEncoder().encode(key))).toBe(slots.positionOf(key));
    }
    expect(slots.positionOf('x}{tag}')).toBe(slots.positionOf('tag'));
  });

  it('an existing slot table is adopted', () => {
    const slots = new Slots({
      epoch: 9,
      nodes: ['a', 'b'],
      owners: [
        [0, 'b'],
        [100, 'a'],
      ],
    });
    expect([slots.locate(99), slots.locate(100)]).toEqual([1, 0]);
    for (const owners of [
      [],
      [[1, 'a']],
      [
        [0, 'a'],
        [0, 'b'],
      ],
      [
        [0, 'a'],
        [16_384, 'b'],
      ],
    ]) {
      expect(() => new Slots({ epoch: 1, nodes: ['a', 'b'], owners: owners as [] })).toThrow(
        'owners',
      );
    }
  });

  it('a table of Maglev takes as many nodes as it has entries', () => {
    const nodes = Array.from({ length: 2 ** 18 }, (_, i) => `${i}`);
    const view = new Maglev({ epoch: 1, nodes, tableSize: 2 ** 18 });
    expect(nodes).toContain(view.ownerOf('key').node);
  });

  it('a table that is too short for its nodes is rejected', () => {
    expect(() => new Maglev({ epoch: 1, nodes: ['a', 'b', 'c'], tableSize: 2 })).toThrow(
      'tableSize',
    );
  });
});
