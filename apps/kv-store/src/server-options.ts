/** What a server is told at the start, by flags, by a file, or both; flags win. All of it checked. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { CertificateFiles } from './certificate.ts';
import { ClientTokens } from './client-tokens.ts';
import type { LogFormat } from './node-log.ts';
import type { EngineName } from './open-engine.ts';

export const SERVER_USAGE = `Runs one node of the key-value store.

Usage: node server.js --id NAME --data DIR --http HOST:PORT [options]

  --id NAME             this node's name in the cluster
  --data DIR            where its data lives; made when absent, used by one process at a time
  --http HOST:PORT      where clients ask, over HTTP
  --listen HOST:PORT    where other nodes connect (needed with --peer)
  --key-file FILE       the secret all nodes share: 16 bytes or more (needed with --listen)
  --begin               begin a new cluster with this node alone. Once: refused when there is data
  --join                take part in the cluster of --peer, once 'dskv add-node NAME' lets it in
  --peer NAME=URL       another node and its address, as n2=ws://10.0.0.2:7201. With --join one that
                        is a member will do; without, all that begin a new cluster with this one
  --address URL         where other nodes reach this one, unless it is what --listen says
  --continue-alone      for when most members are lost for good: this one goes on alone, with what
                        it has. Does that, and ends; then start the node as always
  --binary HOST:PORT    where clients ask, over WebSockets (needs --token-file)
  --token-file FILE     lets in only clients with a token, over HTTP too: a line of NAME SECRET for
                        each, the secret 16 bytes or more. Without it whoever reaches --http may do
                        everything
  --cert FILE           speak TLS with clients and other nodes: this node's certificate, in PEM, for
                        the host names and addresses in its URLs
  --cert-key FILE       the private key of --cert
  --ca FILE             who signs the certificates of the nodes: only such nodes get in, and are
                        dialled, at wss://. All three files, and the tokens, may be replaced while
                        the node runs
  --cluster NAME        the cluster's name, the same on all nodes; default ds-kv
  --election-timeout MS how long without a leader until an election; default 500
  --lease-reads         answer reads on the leader's clock, the same on all nodes; see the README
  --snapshot-entries N  cut the log when it holds so many entries; default 100000
  --quota MB            what all keys and values may take: beyond it only reads and deletes work.
                        The same on all nodes, and at most a third of the disk; default no limit
  --engine lsm|btree    where the map is kept, fixed when a directory is first used; default lsm
  --log text|json       how events are written to the error stream; default text
  --config FILE         the same as JSON: { "id", "data", "http", "listen", "peers": { NAME: URL },
                        "address", "keyFile", "binary", "tokenFile", "cert", "certKey", "ca",
                        "cluster", "join",
                        "electionTimeoutMs", "leaseReads", "snapshotEntries", "quotaMb", "engine",
                        "log" }
  --supervised          take lines from standard input (isolate, rejoin), and stop when it ends
  --help                this text

A cluster, and a second node for it:

  head -c 32 /dev/urandom | base64 > key
  node server.js --id n1 --data data/n1 --http 127.0.0.1:7101 --listen 127.0.0.1:7201 \\
    --key-file key --begin
  node server.js --id n2 --data data/n2 --http 127.0.0.1:7102 --listen 127.0.0.1:7202 \\
    --key-file key --join --peer n1=ws://127.0.0.1:7201
  node dskv.js add-node n2

SIGTERM or Ctrl-C stops a node in good order. Exit codes: 0 stopped, 1 a defect, 2 wrong options,
3 a port is taken, 4 the data directory is in use, 5 the disk is full or broken, 6 the data is
damaged, or of another node, cluster or version.
`;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface ServerOptions {
  readonly id: string;
  readonly data: string;
  readonly http: Address;
  readonly listen: Address | undefined;
  /** Where other nodes reach this one, when it is not what `listen` says. */
  readonly address: string | undefined;
  readonly peers: Readonly<Record<string, string>>;
  readonly key: { readonly file: string; readonly bytes: Uint8Array } | undefined;
  readonly binary: Address | undefined;
  readonly tokens: { readonly file: string; readonly known: ClientTokens } | undefined;
  readonly certificate: CertificateFiles | undefined;
  readonly cluster: string;
  readonly electionTimeoutMs: number;
  readonly join: boolean;
  readonly begin: boolean;
  readonly continueAlone: boolean;
  readonly leaseReads: boolean;
  readonly snapshotEntries: number;
  readonly quotaBytes: number | undefined;
  readonly engine: EngineName;
  readonly log: LogFormat;
  readonly supervised: boolean;
}

/** Options that make no sense; the message says which. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/**
 * `undefined` when help was asked for.
 * @throws {UsageError}
 */
export function parseServerOptions(args: readonly string[]): ServerOptions | undefined {
  const flags = readFlags(args);
  if (flags.help === true) return undefined;
  const file = flags.config === undefined ? {} : readConfig(flags.config);
  const id = text('id', flags.id ?? file.id);
  const peers = readPeers(flags.peer, file.peers);
  const listen = flags.listen ?? file.listen;
  const keyFile = flags['key-file'] ?? file.keyFile;
  const join = yes('join', flags.join ?? file.join);
  const hasPeers = Object.keys(peers).length > 0;
  if (peers[id] !== undefined)
    throw new UsageError(`--peer names the other nodes, and '${id}' is this one`);
  if (join && !hasPeers) throw new UsageError('--peer is needed with --join: a member to ask');
  if (flags.begin && hasPeers)
    throw new UsageError('--begin is for a node that names no --peer: those begin by themselves');
  if (hasPeers && listen === undefined) throw new UsageError('--listen is needed with --peer');
  if (listen !== undefined && keyFile === undefined)
    throw new UsageError('--key-file is needed with --listen');
  const binary = flags.binary ?? file.binary;
  const tokenFile = flags['token-file'] ?? file.tokenFile;
  if (binary !== undefined && tokenFile === undefined)
    throw new UsageError('--token-file is needed with --binary');
  const certificate = readCertificate(flags, file);
  const plain = Object.entries(peers).find(([, url]) => url.startsWith('ws:'));
  if (certificate && plain)
    throw new UsageError(`with --cert the others are at wss://, and --peer says ${plain[1]}`);
  return {
    id,
    data: resolve(text('data', flags.data ?? file.data)),
    http: address('http', flags.http ?? file.http),
    ...readListen(listen, flags.address ?? file.address),
    peers,
    key: keyFile === undefined ? undefined : readKey(text('keyFile', keyFile)),
    binary: binary === undefined ? undefined : address('binary', binary),
    tokens: tokenFile === undefined ? undefined : readTokens(text('tokenFile', tokenFile)),
    certificate,
    cluster: text('cluster', flags.cluster ?? file.cluster ?? 'ds-kv'),
    electionTimeoutMs: number(
      'the election timeout in ms',
      flags['election-timeout'] ?? file.electionTimeoutMs ?? 500,
      { least: 10, most: 60_000 },
    ),
    join,
    begin: flags.begin ?? false,
    continueAlone: flags['continue-alone'] ?? false,
    leaseReads: yes('leaseReads', flags['lease-reads'] ?? file.leaseReads),
    snapshotEntries: number(
      'the number of entries until a snapshot',
      flags['snapshot-entries'] ?? file.snapshotEntries ?? 100_000,
      { least: 100, most: 100_000_000 },
    ),
    quotaBytes: readQuota(flags.quota ?? file.quotaMb),
    engine: oneOf('the engine', ['lsm', 'btree'], flags.engine ?? file.engine ?? 'lsm'),
    log: oneOf('the log', ['text', 'json'], flags.log ?? file.log ?? 'text'),
    supervised: flags.supervised ?? false,
  };
}

const FLAGS = {
  id: { type: 'string' },
  data: { type: 'string' },
  http: { type: 'string' },
  listen: { type: 'string' },
  address: { type: 'string' },
  peer: { type: 'string', multiple: true },
  'key-file': { type: 'string' },
  binary: { type: 'string' },
  'token-file': { type: 'string' },
  cert: { type: 'string' },
  'cert-key': { type: 'string' },
  ca: { type: 'string' },
  cluster: { type: 'string' },
  'election-timeout': { type: 'string' },
  join: { type: 'boolean' },
  begin: { type: 'boolean' },
  'continue-alone': { type: 'boolean' },
  'lease-reads': { type: 'boolean' },
  'snapshot-entries': { type: 'string' },
  quota: { type: 'string' },
  engine: { type: 'string' },
  log: { type: 'string' },
  config: { type: 'string' },
  supervised: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof FLAGS }>>['values'];

const CONFIG_FIELDS = [
  'id',
  'data',
  'http',
  'listen',
  'address',
  'peers',
  'keyFile',
  'binary',
  'tokenFile',
  'cert',
  'certKey',
  'ca',
  'cluster',
  'electionTimeoutMs',
  'join',
  'leaseReads',
  'snapshotEntries',
  'quotaMb',
  'engine',
  'log',
];

function readFlags(args: readonly string[]): Flags {
  try {
    return parseArgs({ args: [...args], options: FLAGS }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function readConfig(path: string): Readonly<Record<string, unknown>> {
  const json = parseJson(path);
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new UsageError(`${path} holds one JSON object`);
  }
  for (const name of Object.keys(json)) {
    if (!CONFIG_FIELDS.includes(name))
      throw new UsageError(`${path} has an unknown field '${name}'`);
  }
  return json as Record<string, unknown>;
}

function parseJson(path: string): unknown {
  try {
    return JSON.parse(readText(path));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${path} is not JSON: ${(error as Error).message}`);
  }
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new UsageError(`${path} cannot be read: ${(error as Error).message}`);
  }
}

function readKey(file: string): ServerOptions['key'] {
  const bytes = Buffer.from(readText(file).trim(), 'utf8');
  if (bytes.length < 16) {
    throw new UsageError(`${file} holds a key of 16 bytes or more, got ${bytes.length}`);
  }
  return { file, bytes };
}

/** Where this node listens to others, and where they find it. */
function readListen(listen: unknown, url: unknown): Pick<ServerOptions, 'listen' | 'address'> {
  if (url !== undefined) checkNodeUrl('--address', text('address', url));
  if (listen === undefined) return { listen: undefined, address: undefined };
  const parsed = address('listen', listen);
  if (url === undefined && WILDCARD_HOSTS.has(parsed.host)) {
    const text = `--listen ${listen} listens everywhere, which is no address to give to others`;
    throw new UsageError(`${text}: say where they reach this node, as --address ws://HOST:PORT`);
  }
  return { listen: parsed, address: url as string | undefined };
}

const WILDCARD_HOSTS: ReadonlySet<string> = new Set(['0.0.0.0', '::', '0', '::0']);

function readPeers(flags: readonly string[] | undefined, file: unknown): Record<string, string> {
  const peers: Record<string, string> = {};
  for (const [id, url] of Object.entries((file as Record<string, unknown> | undefined) ?? {})) {
    peers[id] = text(`peers.${id}`, url);
  }
  for (const flag of flags ?? []) {
    const equals = flag.indexOf('=');
    if (equals < 1) throw new UsageError(`--peer is NAME=URL, got '${flag}'`);
    peers[flag.slice(0, equals)] = flag.slice(equals + 1);
  }
  for (const [id, url] of Object.entries(peers)) checkNodeUrl(`the address of '${id}'`, url);
  return peers;
}

function checkNodeUrl(what: string, url: string): void {
  if (/^wss?:\/\//.test(url) && URL.canParse(url)) return;
  throw new UsageError(`${what} is a ws:// URL, got '${url}'`);
}

function text(name: string, value: unknown): string {
  if (typeof value === 'string' && value !== '') return value;
  throw new UsageError(value === undefined ? `--${name} is needed` : `${name} is a text`);
}

function address(name: string, value: unknown): Address {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text(name, value));
  const port = Number(match?.[3]);
  if (!match || port > 65_535) throw new UsageError(`--${name} is HOST:PORT, got '${value}'`);
  return { host: (match[1] ?? match[2])!, port };
}

function oneOf<Name extends string>(what: string, names: readonly Name[], value: unknown): Name {
  const name = names.find((known) => known === value);
  if (name !== undefined) return name;
  throw new UsageError(`${what} is ${names.join(' or ')}, got '${value}'`);
}

function readTokens(file: string): ServerOptions['tokens'] {
  try {
    return { file, known: new ClientTokens(readText(file)) };
  } catch (error) {
    if (error instanceof RangeError) throw new UsageError(`${file}: ${error.message}`);
    throw error;
  }
}

function readCertificate(
  flags: Flags,
  file: Readonly<Record<string, unknown>>,
): CertificateFiles | undefined {
  const [cert, key, ca] = [
    flags.cert ?? file.cert,
    flags['cert-key'] ?? file.certKey,
    flags.ca ?? file.ca,
  ];
  if (cert === undefined && key === undefined && ca === undefined) return undefined;
  if (cert === undefined || key === undefined || ca === undefined)
    throw new UsageError('--cert, --cert-key and --ca go together');
  return { cert: text('cert', cert), key: text('certKey', key), ca: text('ca', ca) };
}

function readQuota(megabytes: unknown): number | undefined {
  if (megabytes === undefined) return undefined;
  return 1e6 * number('the quota in MB', megabytes, { least: 1, most: 1e9 });
}

function yes(name: string, value: unknown): boolean {
  if (value === undefined || typeof value === 'boolean') return value ?? false;
  throw new UsageError(`${name} is true or false`);
}

function number(
  what: string,
  value: unknown,
  { least, most }: { readonly least: number; readonly most: number },
): number {
  const number = Number(value);
  if (Number.isFinite(number) && number >= least && number <= most) return number;
  throw new UsageError(`${what} is ${least} to ${most}, got '${value}'`);
}
