import type { IncomingMessage } from 'node:http';
import { expect, it, vi } from 'vitest';
import { ConnectionTokens } from '../../src/http/connection-tokens.ts';

function setUp() {
  const revocation = new AbortController();
  const authenticate = vi.fn((token: string) =>
    token === 'secret' && !revocation.signal.aborted ? revocation.signal : undefined,
  );
  const tokens = new ConnectionTokens(authenticate);
  const socket = {};
  const check = (authorization?: string) =>
    tokens.check({ socket, headers: { authorization } } as IncomingMessage);
  return { revocation, authenticate, check };
}

it("looks up a connection's token once, and rejects it after revocation", () => {
  const { revocation, authenticate, check } = setUp();
  for (let i = 0; i < 3; i += 1) expect(check('Bearer secret')).toBe(revocation.signal);
  expect(authenticate).toHaveBeenCalledTimes(1);
  revocation.abort();
  expect(check('Bearer secret')).toBeUndefined();
});

it.each([undefined, '', 'Bearer secre', 'Bearer secreT', 'Bearer secretBearer secret'])(
  'rejects the header %j on a connection that sent a valid token before',
  (header) => {
    const { revocation, check } = setUp();
    expect(check('Bearer secret')).toBe(revocation.signal);
    expect(check(header)).toBeUndefined();
  },
);
