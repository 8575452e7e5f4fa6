import { expect, it } from 'vitest';
import { DIRECT, Paths } from '../../src/member/network/paths.ts';

/** The paths to 'b', which 'c' can relay to. */
function link() {
  const paths = new Paths('b');
  let nowMs = 0;
  const answer = (ms: number, ...working: (readonly string[])[]): void => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 500;
      for (const path of working) paths.answered(path, nowMs);
      paths.choose(nowMs);
    }
  };
  const stall = (): void => {
    answer(3_000, ['c']);
    paths.disconnected('b', nowMs);
  };
  /** Stalls the link, and returns for how many seconds it is then avoided although it answers. */
  const avoidedAfterStall = (): number => {
    stall();
    const fromMs = nowMs;
    while (paths.isRelayed) answer(500, DIRECT, ['c']);
    return Math.floor((nowMs - fromMs) / 1_000);
  };
  answer(500, DIRECT);
  return { paths, answer, stall, avoidedAfterStall };
}

it('a link that keeps failing in use is avoided for a growing time, until it has worked for a minute', () => {
  const { answer, avoidedAfterStall } = link();
  expect(Array.from({ length: 8 }, avoidedAfterStall)).toEqual([0, 10, 20, 40, 80, 160, 300, 300]);
  answer(60_000, DIRECT);
  expect(avoidedAfterStall()).toBe(0);
});

it('an avoided link is used when no relay answers', () => {
  const { paths, answer, stall, avoidedAfterStall } = link();
  avoidedAfterStall();
  stall();
  answer(1_000, DIRECT);
  expect(paths.current).toEqual(DIRECT);
});
