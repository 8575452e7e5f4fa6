/** A member's audit log, as `ds-cluster audit` reads it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type AuditEntry, openCluster } from '@ds/cluster';
import { createAdminHandler, tokensOf } from '@ds/cluster/admin';
import { defineFormat, type Format } from './format.ts';

const TOKEN = 'an-administration-token-for-tests-only';

async function open(directory: string) {
  const entries: AuditEntry[] = [];
  const onAudit = (entry: AuditEntry): void => void entries.push(entry);
  const member = await openCluster({ name: 'golden', directory, onAudit, onProblem: () => {} });
  const handler = createAdminHandler(member, { token: TOKEN });
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/admin/v1/audit`;
  const request = async (token: string): Promise<string> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    return (await fetch(url, { method: 'POST', headers, body: '{}' })).text();
  };
  const close = async (): Promise<void> => {
    handler.close();
    server.closeAllConnections();
    server.close();
    await member.close();
  };
  return { tokens: tokensOf(member), entries, request, close };
}

const auditLog = defineFormat({
  name: 'cluster-audit-log',
  open,
  async fill({ tokens, request }) {
    await tokens.create('billing', ['read:key:prices/']);
    await request(`not-${TOKEN}`);
    await tokens.revoke('billing');
  },
  async read({ request }) {
    const lines = (await request(TOKEN)).split('\n').filter(Boolean);
    const entries: AuditEntry[] = lines.flatMap((line) => JSON.parse(line).item ?? []);
    assert.deepEqual(new Set(entries.map(({ event }) => event)), new Set(['change', 'refusal']));
    // Entries of different files have no order within a millisecond, or under another clock.
    return Object.fromEntries(entries.map((entry) => [`${entry.time} ${entry.action}`, entry]));
  },
  async update({ tokens, entries }, before) {
    await tokens.create('shipping', ['read:key:rates/']);
    const added = entries.map((entry) => [`${entry.time} ${entry.action}`, entry]);
    return { ...before, ...Object.fromEntries(added) };
  },
});

export const AUDIT_FORMATS: readonly Format[] = [auditLog];
