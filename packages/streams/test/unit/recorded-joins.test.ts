/** Replays the cases of Kafka Streams' join integration tests, and compares every single step. */
import { describe, expect, it } from 'vitest';
import { type JoinType, Pipeline, TestDriver } from '../../src/index.ts';
import { leftOut, readText, unordered } from './recorded.ts';

type Side = 'L' | 'R';

interface Case {
  readonly kind: 'stream-stream' | 'stream-table' | 'table-table';
  readonly joins: readonly JoinType[];
  readonly selfJoin?: boolean;
  readonly versioned?: readonly Side[];
  readonly input: string;
  readonly output: readonly unknown[][];
  readonly consistent?: readonly unknown[][];
}

interface Recording {
  readonly inputs: Record<string, [Side, number | null, string | null, number][]>;
  readonly cases: readonly Case[];
}

const pair = (left: unknown, right: unknown) => `${left}-${right}`;

function build({ kind, joins, selfJoin, versioned = [] }: Case): Pipeline {
  const p = new Pipeline();
  const table = (side: Side) => p.table<string>(side, { versioned: versioned.includes(side) });
  if (kind === 'table-table') {
    const [left, right] = [table('L'), table('R')];
    joins.reduce((chain, type) => chain.join(right, { type }, pair), left).to('out');
  } else if (kind === 'stream-table') {
    p.stream<string>('L')
      .join(table('R'), { type: joins[0] as 'inner' | 'left' }, pair)
      .to('out');
  } else {
    const left = p.stream<string>('L');
    const right = selfJoin ? left : p.stream<string>('R');
    const withinMs = 10_000;
    joins.reduce((chain, type) => chain.join(right, { type, withinMs }, pair), left).to('out');
  }
  return p;
}

describe.skipIf(leftOut)('the recorded joins', () => {
  if (leftOut) return;
  const { inputs, cases } = JSON.parse(readText('joins/joins.json')) as Recording;
  for (const each of cases) {
    const { kind, joins, selfJoin, versioned = [], input, consistent } = each;
    const title = [kind, ...joins, ...versioned.map((side) => `${side} versioned`), input];
    it(`${title.join(', ')}${selfJoin ? ', with itself' : ''}`, () => {
      const driver = new TestDriver(build(each));
      let seen = 0;
      const steps = inputs[input]!.map(([side, key, value, timestamp]) => {
        driver.feed(side, { key: key === null ? null : `${key}`, value, timestamp });
        const step = driver.output('out').slice(seen);
        seen += step.length;
        if (consistent) return step.map((out) => out.value);
        return step.map((out) => [
          out.key === '' ? null : Number(out.key),
          out.value,
          out.timestamp,
        ]);
      });
      expect(steps.map(unordered)).toEqual((consistent ?? each.output).map(unordered));
    });
  }
});
