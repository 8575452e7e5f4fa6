/**
 * Runs the procedures of docs/operations.md with real processes and TLS while clients write, and
 * checks that `--help` covers every flag that they use.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { KvClient } from '../../src/client/http-client.ts';
import { ManualOperator } from './manual-operator.ts';

let operator: ManualOperator;
let client: KvClient;
beforeAll(async () => {
  operator = await ManualOperator.open();
  operator.shell(operator.example('> key').command);
  const { endpoints, ca } = operator;
  client = new KvClient({ endpoints, ca, timeoutMs: 60_000 });
});
afterAll(async () => {
  await client.close();
  await operator[Symbol.asyncDispose]();
});

const FIRST = ['--id n1', '--bootstrap'];
const JOINS = ['--id n2', '--peer n1=ws://127.0.0.1:7201'];
const ALONE = ['--id n2', '--force-new-cluster'];

/** Rewrites a documented example for another node. */
function about(node: number, text: string, instead = 2): string {
  const ports = new RegExp(`(7[12]0)${instead}`, 'g');
  return text.replaceAll(`n${instead}`, `n${node}`).replaceAll(ports, `$1${node}`);
}

/** The documented join command, for another node and seed. */
function joining(node: number, asks: number): string {
  const [own, peer] = operator.example(...JOINS).command.split(' --peer ') as [string, string];
  return `${about(node, own)} --peer ${about(asks, peer, 1)}`;
}

/** Runs a documented command for `node` and returns its output. */
async function dskv(words: string, node: number, instead: number): Promise<string> {
  const { code, out, error } = await operator.run(
    about(node, operator.example(words).command, instead),
  );
  expect([code, error]).toEqual([0, '']);
  return out;
}

const add = (node: number): Promise<string> => dskv('add-node n2', node, 2);
const remove = (node: number): Promise<string> => dskv('remove-node n1', node, 1);

/** Clients that write continuously. */
class Writers {
  readonly acknowledged = new Map<string, string>();
  #stopping = false;
  readonly #all = [1, 2].map((worker) => this.#write(worker));

  async more(count = 20): Promise<void> {
    const enough = this.acknowledged.size + count;
    while (this.acknowledged.size < enough) await wait(5);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#all);
  }

  async #write(worker: number): Promise<void> {
    for (let i = 0; !this.#stopping; i += 1) {
      const key = `w${worker}/${i}`;
      await client.put(key, `value ${i}`);
      this.acknowledged.set(key, `value ${i}`);
      // Throttle, so that the writers do not dominate the test's CPU time.
      await wait(5);
    }
  }
}

async function content(): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for await (const { key, value } of client.scan()) {
    found.set(Buffer.from(key).toString(), Buffer.from(value).toString());
  }
  return found;
}

/** The serial number of the certificate that a node presents. */
function serialAt(url: string): Promise<string> {
  const { hostname: host, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port), ca: operator.ca }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

it('the documented procedures lose no write', { timeout: 300_000 }, async () => {
  // One node becomes three.
  const first = operator.example(...FIRST);
  expect(await operator.start(first.command)).toBe(first.prints);
  const writers = new Writers();
  await writers.more();
  const started = [operator.start(joining(2, 1)), operator.start(joining(3, 1))];
  expect((await Promise.all(started))[0]).toBe(operator.example(...JOINS).prints);
  expect(await add(2)).toBe(operator.example('add-node n2').prints);
  await add(3);

  // A backup under load: it holds at least what was acknowledged before it began.
  const before = new Map(writers.acknowledged);
  await dskv('monday.backup', 1, 1);
  const lines = readFileSync(operator.file('monday.backup'), 'utf8').trimEnd().split('\n');
  const entries = lines.slice(1, -1).map((line) => JSON.parse(line));
  const backup = new Map<string, string>(entries.map(({ key, value }) => [key, value]));
  expect([...before].filter(([key, value]) => backup.get(key) !== value)).toEqual([]);

  // Replace every node.
  await Promise.all([4, 5, 6].map((node) => operator.start(joining(node, 3))));
  for (const node of [4, 5, 6]) {
    await add(node);
    const members = await remove(node - 3);
    if (node === 4) expect(members).toBe(operator.example('remove-node n1').prints);
  }
  for (const { code, out } of await Promise.all(
    ['n1', 'n2', 'n3'].map((id) => operator.ended(id)),
  )) {
    expect([code, out]).toEqual([0, expect.stringContaining('removed from its cluster')]);
  }

  // Rotate a certificate without a restart.
  const url = operator.endpoints[3]!;
  const serial = await serialAt(url);
  operator.certify('n4');
  while ((await serialAt(url)) === serial) await writers.more(1);
  await writers.more();
  await writers.stop();
  expect(await content()).toEqual(writers.acknowledged);

  // Two of three nodes are lost permanently. The third was up to date.
  await using own = new KvClient({ endpoints: [url], ca: operator.ca });
  await own.get('anything');
  for (const id of ['n5', 'n6', 'n4']) await operator.stop(id, 'SIGKILL');
  for (const id of ['n5', 'n6']) operator.loseDisk(id);
  const alone = operator.example(...ALONE);
  const { out } = await operator.run(about(4, alone.command));
  expect(out.replace(/version \d+/, 'version 4711')).toBe(about(4, alone.prints));
  await operator.start(about(4, alone.command).replace(' --force-new-cluster', ''));
  expect(await content()).toEqual(writers.acknowledged);
  await operator.start(joining(5, 4));
  await add(5);

  // Restore the backup.
  await dskv('monday.backup --replace', 1, 1);
  expect(await content()).toEqual(backup);
});

it('--help covers every documented flag and command', async () => {
  const help = {
    server: (await operator.run('node dist/server.js --help')).out,
    dskv: (await operator.run('node dist/dskv.js --help')).out,
  };
  for (const command of operator.commands) {
    const [, program, rest = ''] = /^node dist\/(server|dskv)\.js (.*)$/.exec(command) ?? [];
    if (program === undefined) continue;
    const words = program === 'dskv' ? [rest.split(' ')[0]!] : (rest.match(/--[a-z-]+/g) ?? []);
    for (const word of words) expect(help[program as 'server' | 'dskv']).toContain(` ${word} `);
  }
});
