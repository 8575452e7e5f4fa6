import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { CATALOG, SCENARIO_IDS } from '../src/catalog.ts';
import { randomFaults } from '../src/faults.ts';
import { formatLink, type Link, LinkError, MAX_SEED, parseLink } from '../src/link.ts';

const links: fc.Arbitrary<Link> = fc
  .tuple(
    fc.constantFrom(...SCENARIO_IDS),
    fc.nat(MAX_SEED),
    fc.iterator(fc.noBias(fc.nat(999)), { minLength: Number.POSITIVE_INFINITY }),
    fc.nat(8),
  )
  .map(([scenario, seed, draws, count]) => {
    const faults = randomFaults(CATALOG[scenario], () => draws.next().value! / 1_000, count);
    return { plan: { scenario, seed, faults }, atMs: count * 100 };
  });

it('a link gives back its plan and position', async () => {
  const roundTrips = (link: Link): void => {
    expect(parseLink(`http://127.0.0.1/lab/${formatLink(link)}`)).toEqual(link);
  };
  await fc.assert(fc.property(links, roundTrips), { seed: 1 });
});

it('a damaged link is parsed or rejected with a LinkError', async () => {
  const survives = (link: Link, at: number, junk: string): void => {
    const text = formatLink(link);
    try {
      const { plan } = parseLink(text.slice(0, at) + junk + text.slice(at + 1));
      for (const { node } of plan.faults ?? [])
        expect(CATALOG[plan.scenario].nodes).toContain(node);
    } catch (error) {
      expect(error).toBeInstanceOf(LinkError);
    }
  };
  await fc.assert(fc.property(links, fc.nat(120), fc.string({ maxLength: 3 }), survives), {
    seed: 1,
  });
});

it('a link keeps disk faults and calls', () => {
  const text = '#scenario=raft&seed=1&faults=100.disk.a.full&calls=200.write.b,300.read.c';
  expect(formatLink(parseLink(text))).toBe(text);
});

it('an absent list of faults means the script, and an empty one no faults', () => {
  expect(parseLink('').plan).toEqual({ scenario: 'raft', seed: 1 });
  expect(parseLink('#faults=').plan.faults).toEqual([]);
});

it.each([
  ['#scenario=constructor', /scenario must be one of raft, .* got 'constructor'/],
  ['#seed=1e3', /seed must be an integer from 0 to 999999999, got '1e3'/],
  ['#seed=1&seed=2', /seed must be given only once/],
  ['#sede=1', /a parameter must be one of scenario, seed, faults, at, calls, got 'sede'/],
  ['#faults=100.crash.z', /node must be one of a, b, c, d, e, got 'z'/],
  ['#faults=99999.crash.a', /time must be an integer from 0 to 11999/],
  ['#faults=100.cut.a', /a cut fault must have 4 parts, got '100.cut.a'/],
  ['#faults=100.cut.a.a', /other end must be one of b, c, d, e/],
  ['#faults=100.clock.a.late', /clock setting must be one of correct/],
  [
    '#scenario=crdt&faults=100.disk.bob.full',
    /disk setting must be one of healthy, slow, got 'full'/,
  ],
  ['#calls=100.write', /a call must have 3 parts, got '100.write'/],
  ['#calls=100.order.a', /name must be one of write, read, got 'order'/],
  ['#scenario=saga&calls=100.order.stock', /node must be one of shop, got 'stock'/],
  ['#scenario=gossip&calls=100.write.a', /a parameter must be one of .* got 'calls'/],
  ['#scenario=planted-bug&calls=100.write.a', /calls must come with faults/],
  ['#scenario=planted-bug&bug=off', /must come with faults/],
])('%s is rejected with its cause', (text, message) => {
  expect(() => parseLink(text)).toThrow(message);
});

it('a link has a bounded number of faults', () => {
  expect(() => parseLink(`#faults=${Array(201).fill('1.crash.a')}`)).toThrow(/at most 200 items/);
});
