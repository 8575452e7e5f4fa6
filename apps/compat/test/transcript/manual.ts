/** Scenarios from a release's manual: its settings files, and the runbooks of a cluster. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { expect, vi } from 'vitest';
// @boundaries-ignore the gateway's tests own a certificate
import {
  CERTIFICATE,
  CERTIFICATE_KEY,
} from '../../../../packages/gateway/test/support/certificate.ts';
import { PREVIOUS_RELEASE, RECORDED_RELEASE } from '../api/releases.ts';
import type { Transcript } from './transcript.ts';

type Settings = Record<string, unknown>;

const GOLDEN = join(import.meta.dirname, '../settings/golden');
const SECRET = 'a-secret-of-more-than-thirty-two-characters';

/** Copies the JSON examples of a checkout's manuals for `ds-gateway` and `ds-cluster`. */
export function recordSettings(release: string, checkout: string): void {
  const pages = readdirSync(join(checkout, 'packages/gateway/docs')).map(
    (page) => `gateway/docs/${page}`,
  );
  const examples: Record<string, Settings> = {};
  for (const page of [...pages, 'cluster/docs/operations.md'].filter((each) =>
    each.endsWith('.md'),
  )) {
    const text = readFileSync(join(checkout, 'packages', page), 'utf8');
    for (const [at, [, json]] of [...text.matchAll(/^```json\n(.*?)^```/gms)].entries()) {
      examples[`${page}#${at + 1}`] = JSON.parse(json!);
    }
  }
  mkdirSync(GOLDEN, { recursive: true });
  writeFileSync(join(GOLDEN, `${release}.json`), `${JSON.stringify(examples, null, 2)}\n`, {
    flag: 'wx',
  });
}

function examplesOf(command: 'gateway' | 'cluster'): [name: string, settings: Settings][] {
  const file = join(GOLDEN, `${RECORDED_RELEASE ?? PREVIOUS_RELEASE}.json`);
  const examples: Record<string, Settings> = JSON.parse(readFileSync(file, 'utf8'));
  return Object.entries(examples).filter(([page]) => page.startsWith(command));
}

/** Most examples show one part of a file. This adds the other parts. */
function completed(example: Settings): Settings {
  const parts = 'service' in example ? { routes: { '/': example } } : example;
  const routes = Object.values((parts.routes ?? {}) as Record<string, Settings>);
  const used = routes.flatMap(({ service, fallback }) => [service, fallback ?? service]);
  return {
    gateways: { g1: { listen: '127.0.0.1:0' } },
    services: Object.fromEntries(used.map((name) => [name, ['http://127.0.0.1:1']])),
    routes: {},
    plans: { basic: { limit: 1, per: 'second', burst: 1, priority: 'normal' } },
    callers: { app: { plan: 'basic', keyHash: '0'.repeat(64) } },
    ...parts,
  };
}

/** The examples name other hosts, so they are only checked, and no gateway is started. */
export async function gatewaySettings(t: Transcript): Promise<void> {
  t.write('key', SECRET);
  for (const [name, example] of examplesOf('gateway')) {
    const isSidecar = name.includes('sidecar');
    const text = JSON.stringify(isSidecar ? example : completed(example));
    for (const file of text.match(/[\w-]+\.pem/g) ?? []) {
      t.write(file, file.includes('key') ? CERTIFICATE_KEY : CERTIFICATE);
    }
    t.write('example.json', text.replace('"keyHash":"..."', `"keyHash":"${'0'.repeat(64)}"`));
    const who = isSidecar ? 'sidecar' : 'g1 --key-file key';
    const { exitCode } = await t.programs.run(`gateway ${who} --settings example.json --check`);
    expect(exitCode, name).toBe(0);
    t.note(name, { exitCode });
  }
}

/** Deployment, alteration, backup, restore, and the replacement of a member. */
export async function clusterRunbooks(t: Transcript): Promise<void> {
  const names = ['a', 'b', 'c'];
  const ports = await reservePorts(2 * names.length);
  const members = Object.fromEntries(
    names.map((name, at) => [name, `ws://127.0.0.1:${ports[at]}`]),
  );
  const examples = examplesOf('cluster');
  t.write('key', SECRET);
  t.write('admin-token', `admin-${SECRET}`);
  const serve = (self: string, { isFirstStart = true } = {}) => {
    const at = names.indexOf(self);
    // The members take turns at the examples.
    const [, example] = examples.at(-1 - (at % examples.length))!;
    const local = {
      name: 'shop',
      self,
      zone: self,
      directory: isFirstStart ? `member-${self}` : 'empty-volume',
      ...(isFirstStart && { bootstrap: true }),
      members,
      http: `127.0.0.1:${ports[names.length + at]}`,
    };
    t.write(`${self}.json`, {
      ...example,
      ...local,
      keyFile: 'key',
      adminTokenFile: 'admin-token',
    });
    return t.programs.start(`ds-cluster serve --config ${self}.json`);
  };
  const [a, b, c] = await Promise.all([serve('a'), serve('b'), serve('c')]);
  const env = { DS_CLUSTER_ENDPOINTS: a.url, DS_CLUSTER_ADMIN_TOKEN_FILE: 'admin-token' };
  const run = (line: string) =>
    t.command(`ds-cluster ${line}`, { env, ...(line.startsWith('get') && { stdout: 'text' }) });
  const healthy = () =>
    vi.waitFor(
      async () => expect((await t.programs.run('ds-cluster status', { env })).exitCode).toBe(0),
      { timeout: 120_000, interval: 250 },
    );

  await healthy();
  await run('stores create carts --topology raft');
  await healthy();
  await run('put carts ada {"email":"ada@example.com"}');
  await run('stores alter carts --shards 2 --index email={"fields":"email","unique":true}');
  await run('backup monday.backup');
  await run('verify monday.backup');
  await run('restore monday.backup');
  await run('restore monday.backup --store carts --rename carts=old');
  await run('get old ada');
  await run('stores drop old');
  await run('stores drop old --yes');
  await run('stores drop carts --yes');
  await run('restore monday.backup --store carts');
  await run('get carts ada');
  await healthy();

  // A member returns under its name on an empty volume.
  t.note('SIGTERM', { exitCode: await c.stop() });
  const replaced = await serve('c', { isFirstStart: false });
  await run('members remove c --no-wait --yes');
  await run('members add c');
  await healthy();
  await run('get carts ada');
  await Promise.all([a, b, replaced].map((member) => member.stop()));
}
