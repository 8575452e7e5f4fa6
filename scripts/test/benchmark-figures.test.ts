/** The published figures are those that `npm run bench -- --write` writes, and they are current. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  argumentsOf,
  figuresIn,
  withEmptyFigures,
  withFigures,
} from '../../apps/bench/src/pages/blocks.ts';
import { figuresOf, ratiosIn } from '../../apps/bench/src/pages/figures.ts';
import { pagesWithHeadlines, sentenceFor } from '../../apps/bench/src/pages/headlines.ts';
import { ROOT } from '../setup/workspace.mjs';

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8');
const PAGES = globSync('{packages,apps}/*/docs/*.md', { cwd: ROOT }).filter((path) =>
  read(path).includes('<!-- figures'),
);
const NODE = JSON.parse(read('package.json')).engines.node.match(/\d+/)[0];
const PEERS = JSON.parse(read('apps/bench/peers/package.json')).dependencies;

it('the READMEs repeat the figures of the benchmark pages', () => {
  for (const [path, readme] of pagesWithHeadlines(read)) {
    expect(read(path), `${path}: run npm run bench -- --write --headlines`).toBe(readme);
  }
});

describe('a headline', () => {
  const row = { measure: 'put', ours: 3.04, peer: 'lmdb', theirs: 1.52, value: 2, isClear: true };

  it.each([
    ['thousand/s', '3,040 against 1,520 for LMDB, 2.0 times.'],
    ['CPU ms', '3.04 ms against 1.52 ms for LMDB, 2.0 times.'],
    ['% of requests', '3.04% against 1.52% for LMDB, 2.0 times.'],
  ])('has the figures of its row in %s', (unit, sentence) => {
    const template = '{ours} against {theirs} for {peer}, {ratio} times';
    expect(sentenceFor(template, { ...row, unit })).toBe(sentence);
  });

  it('says when each side has won a round', () => {
    expect(sentenceFor('{ours}', { ...row, unit: 'ms', isClear: false })).toBe(
      '3.04 ms, which is no clear difference.',
    );
  });

  it('is demanded for a row that has become the weakest', () => {
    const slower = '| new row | ms | 9 | 1 | 0.01 (0.01 to 0.02) |\n| issue a timestamp as text |';
    const changed = (path: string) => read(path).replace('| issue a timestamp as text |', slower);
    expect(() => pagesWithHeadlines(changed)).toThrow(/clock.*"new row".*sentences\.ts/);
  });
});

it.each(PAGES)('%s has figures from the present Node and peers only', (path) => {
  const page = read(path);
  const blocks = figuresIn(page);
  expect(blocks).toHaveLength(page.split('<!-- figures').length - 1);
  for (const { command, body } of blocks) {
    const about = body.split('\n').at(-1)!;
    expect(about, command).toContain(`Node v${NODE}.`);
    for (const [, name = '', version] of about.matchAll(/([@\w/.-]+) (\d[\w.-]*\w)/g)) {
      if (name in PEERS) expect(version, `${command}: ${name}`).toBe(PEERS[name]);
    }
  }

  const prose = withFigures(
    page,
    blocks.map(() => ''),
  );
  expect(prose).not.toMatch(/\d\.\d+ to \d+\.\d+[) ]/);
});

describe('a block of figures', () => {
  const row = (name: string, peerName: string, ratio: number) => ({
    name,
    unit: 'ms',
    ours: 1_234.5,
    peer: 1_234.5 * ratio,
    peerName,
    ratio,
    spread: [ratio / 2, ratio * 2],
  });
  const run = {
    machine: 'a machine, Node v26.0.0',
    date: '2027-01-08T12:00:00Z',
    output: {
      rounds: 5,
      contenders: [
        { name: 'ours', version: '1.0.0' },
        { name: 'one', version: '2.0.0' },
        { name: 'floor', version: 'v26.0.0' },
      ],
      rows: [row('a. get', 'one', 20), row('a. get', 'floor', 0.5), row('b. put', 'one', 2)],
    },
  };

  it('names a lone peer in its head, and has only the chosen rows', () => {
    expect(figuresOf(run, /put/).split('\n')).toEqual([
      '| Measure | Unit | Ours | one | Ratio (range over rounds) |',
      '|---|---|--:|--:|---|',
      '| put | ms | 1,235 | 2,469 | 2.00 (1.00 to 4.00) |',
      '',
      'Medians of 5 alternating rounds on a machine, Node v26.0.0 (2027-01-08), against one 2.0.0. A ratio above 1 favours ours.',
    ]);
  });

  it('gives the ratios back, each with its measure and its peer', () => {
    const ours = { unit: 'ms', ours: 1_235 };
    expect(ratiosIn(figuresOf(run, /./))).toEqual([
      { ...ours, measure: 'get', peer: 'one', theirs: 24_690, value: 20, isClear: true },
      { ...ours, measure: 'get', peer: 'floor', theirs: 617, value: 0.5, isClear: false },
      { ...ours, measure: 'put', peer: 'one', theirs: 2_469, value: 2, isClear: false },
    ]);
  });

  it('lists the output of an alternative mode by its paths', () => {
    const output = { small: { ms: 0.12345 }, note: 'text' };
    expect(figuresOf({ ...run, output }, /./)).toContain('| small: ms | 0.123 |\n| note | text |');
  });

  it('can be made of each command on a new page', () => {
    const page = withEmptyFigures('# A\n\n```sh\nnpm run bench -- a --b\n```\n\nText.\n');
    expect(figuresIn(withFigures(page, ['table']))).toMatchObject([
      { command: 'a --b', body: 'table' },
    ]);
  });

  it('is refused if no row matches', () => {
    expect(() => figuresOf(run, /scan/)).toThrow('no row that matches /scan/');
  });

  it('is replaced without a change to the text around it', () => {
    const start =
      "## Reads\n\n<!-- figures: ^get -->\n```sh\nnpm run bench -- x --rows 'a b'\n```\n";
    const page = withFigures(`${start}old\n<!-- end -->\n\nText.\n`, ['$& new']);
    expect(page).toBe(`${start}\n$& new\n\n<!-- end -->\n\nText.\n`);

    const { command, ...block } = figuresIn(page)[0]!;
    expect(block).toEqual({ rows: /^get/, body: '$& new' });
    expect(argumentsOf(command)).toEqual(['x', '--rows', 'a b']);
  });
});
