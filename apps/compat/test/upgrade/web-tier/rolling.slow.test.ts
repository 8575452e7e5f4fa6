/** Three nodes change their release by `kill -9`, over TLS, while they and a web process keep working. */
import { type ChildProcess, execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterCache } from '@ds/cache/cluster';
import { connectRaftGroup, type RaftCalls } from '@ds/raft';
import { connectRaftJournal } from '@ds/raft/journal';
import { connectRing } from '@ds/raft/ring';
import { CloseStack } from '@ds/resilience';
import { openWebSocketTransport } from '@ds/transport-ws';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../../api/releases.ts';
import { freeAddresses } from '../addresses.ts';
import { bundle, extractRelease, hasRelease } from '../bundle.ts';
import type { Settings } from './node.ts';

const MEMBERS = ['a', 'b', 'c'];
const WAIT = { timeout: 90_000, interval: 50 };

function selfSigned(work: string): Settings['tls'] {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key.pem';
  const command = `req -x509 ${key} -out cert.pem -subj /CN=node -addext subjectAltName=IP:127.0.0.1`;
  execFileSync('openssl', command.split(' '), { cwd: work, stdio: 'pipe' });
  const read = (name: string) => readFileSync(join(work, name), 'utf8');
  return { cert: read('cert.pem'), key: read('key.pem') };
}

async function createNodes() {
  const work = mkdtempSync(join(tmpdir(), 'ds-web-tier-'));
  const running = new Map<string, ChildProcess>();
  const kill = async (self: string) => {
    const child = running.get(self);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  };
  onTestFinished(async () => {
    await Promise.all(MEMBERS.map(kill));
    rmSync(work, { recursive: true, force: true });
  });

  const source = (name: string) => join(import.meta.dirname, name);
  extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
  await bundle(source('node.ts'), join(work, 'release'), join(work, 'old.mjs'));
  await bundle(source('node.ts'), ROOT, join(work, 'new.mjs'));
  const addresses = Object.entries(await freeAddresses(MEMBERS));
  const peers = Object.fromEntries(addresses.map(([id, url]) => [id, url.replace('ws:', 'wss:')]));
  const tls = selfSigned(work);

  const acknowledged: string[] = [];
  const problems: string[] = [];
  let stored: string[] | undefined;
  async function restart(self: string, program: 'old' | 'new', bootstrap = false) {
    await kill(self);
    const settings: Settings = { self, peers, directory: join(work, self), bootstrap, tls };
    const child = fork(join(work, `${program}.mjs`), [JSON.stringify(settings)], { execArgv: [] });
    running.set(self, child);
    let writes = 0;
    child.on(
      'message',
      ({ id, ids, problem }: { id?: string; ids?: string[]; problem?: string }) => {
        if (id !== undefined) {
          acknowledged.push(id);
          writes += 1;
        }
        if (problem !== undefined) problems.push(problem);
        stored ??= ids;
      },
    );
    await vi.waitFor(() => expect(writes).toBeGreaterThan(5), WAIT);
  }

  async function readJournal(): Promise<string[]> {
    running.get('a')!.send('read');
    return vi.waitUntil(() => stored, WAIT);
  }
  return { peers, ca: tls.cert, acknowledged, problems, restart, readJournal };
}

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `a web process keeps working while its nodes upgrade from ${PREVIOUS_RELEASE}, and roll back`,
  { timeout: 400_000 },
  async () => {
    const { peers, ca, acknowledged, problems, restart, readJournal } = await createNodes();
    await Promise.all(MEMBERS.map((self) => restart(self, 'old', true)));

    const web = new CloseStack();
    onTestFinished(() => web.close({ signal: AbortSignal.abort() }));
    const onProblem = () => {};
    const network = { self: 'web', peers, key: Buffer.alloc(32, 1), ca, onProblem };
    const transport = web.use(await openWebSocketTransport(network));
    const nodes = { members: MEMBERS, transport, onProblem };
    const { view } = web.use(await connectRing(nodes));
    const cache = web.use(
      new ClusterCache<number>({ name: 'counts', transport, view, maxEntries: 10 }),
    );
    const counter = web.use(
      connectRaftGroup<RaftCalls<void, number, void, number>>({ ...nodes, name: 'counter' }),
    );
    const journal = web.use(connectRaftJournal({ ...nodes, name: 'orders' }));

    const watched: number[] = [];
    const watching = (async () => {
      for await (const count of counter.watch()) watched.push(count);
    })().catch((error) => error.code);

    let rounds = 0;
    let isWorking = true;
    const working = (async () => {
      for (; isWorking; await sleep(50)) {
        const count = await counter.propose();
        expect(count).toBe(rounds + 1);
        await cache.delete('count', { timeoutMs: WAIT.timeout });
        expect(await cache.fetch('count', () => counter.query())).toBe(count);
        await journal.append([{ stream: 'ids', records: [{ type: 'id', data: `web/${count}` }] }]);
        acknowledged.push(`web/${count}`);
        rounds += 1;
      }
    })();
    const progress = () => {
      const before = rounds;
      return Promise.race([
        working,
        vi.waitFor(() => expect(watched.at(-1)).toBeGreaterThan(before + 2), WAIT),
      ]);
    };

    await progress();
    for (const self of MEMBERS) await restart(self, 'new').then(progress);
    const written = [...acknowledged];
    const read = (await Array.fromAsync(journal.read())).flat().map(({ data }) => data);
    expect(read).toEqual(expect.arrayContaining(written));
    for (const self of MEMBERS) await restart(self, 'old').then(progress);
    isWorking = false;
    await working;

    const expected = [...acknowledged];
    const stored = await readJournal();
    expect(stored).toEqual(expect.arrayContaining(expected));
    expect(new Set(stored).size).toBe(stored.length);
    expect(
      problems.filter((problem) => /diverged|deterministic|applyVersion/.test(problem)),
    ).toEqual([]);

    await vi.waitFor(() => expect(watched.at(-1)).toBe(rounds), WAIT);
    expect(watched).toEqual([...new Set(watched)].sort((a, b) => a - b));
    await web.close();
    expect(await watching).toBe('RAFT_CLOSED');
  },
);
