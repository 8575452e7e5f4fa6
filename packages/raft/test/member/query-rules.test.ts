import { expect, it } from 'vitest';
import { readinessOf, routeOf } from '../../src/member/queries/query-rules.ts';

const FOLLOWER = {
  previous: 'start-over',
  acceptsStale: false,
  isLeader: false,
  isRemoved: false,
  isStalled: false,
  haveAllDiverged: false,
} as const;

it.each([
  [{}, 'answer-as-follower'],
  [{ isLeader: true, isRemoved: true, isStalled: true }, 'answer-as-leader'],
  [{ isStalled: true }, 'forward-to-leader'],
  [{ isRemoved: true }, 'forward-to-group'],
  [{ isRemoved: true, acceptsStale: true }, 'answer-as-follower'],
  [{ isRemoved: true, acceptsStale: true, previous: 'ask-others' }, 'forward-to-group'],
  [{ isLeader: true, previous: 'ask-others' }, 'forward-to-usable-peers'],
  [{ haveAllDiverged: true }, 'answer-as-follower'],
  [{ haveAllDiverged: true, previous: 'ask-others' }, 'refuse'],
  [{ haveAllDiverged: true, isRemoved: true }, 'refuse'],
] as const)('a query with the facts %j takes the route %s', (facts, route) => {
  expect(routeOf({ ...FOLLOWER, ...facts })).toBe(route);
});

it.each([
  [{}, 'ready'],
  [{ isConfirmed: false }, 'wait-for-confirmation'],
  [{ isInitialized: false }, 'wait-for-first-effect'],
  [{ isUsable: false, isInitialized: false }, 'unusable'],
] as const)('a state with the facts %j is %s', (facts, readiness) => {
  const ready = { isUsable: true, isInitialized: true, isConfirmed: true };
  expect(readinessOf({ ...ready, ...facts })).toBe(readiness);
});
