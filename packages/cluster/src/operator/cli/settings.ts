/** A member's settings, from a JSON file and from the environment, which takes precedence. */
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { explainSyntaxError, isPlainObject } from '@ds/internal';
import { listenAt, type OpenClusterOptions } from '../../api/embedded/default-stack.ts';
import { isAdminToken } from '../admin/http-handler.ts';
import { invalid } from './exit-codes.ts';
import { readSecrets, readText, secretsOf } from './session.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Settings {
  readonly member: OpenClusterOptions;
  readonly http: Address;
  readonly adminTokens: readonly string[];
}

type Given = Record<string, unknown>;

const SECRETS = ['key', 'token', 'adminToken'];
const PATHS = [
  'directory',
  'merges',
  'tlsCert',
  'tlsKey',
  'tlsCa',
  ...SECRETS.map((s) => `${s}File`),
];
const ADDRESSES = ['listen', 'http'];
const TEXTS = ['name', 'self', 'zone', 'leaderZone', ...ADDRESSES, ...PATHS];
/** Numbers and booleans, which the environment spells as JSON does. */
const SCALARS = ['bootstrap', 'electionTimeoutMs', 'leaseReads', 'leaseMs'];
const NAMES = [...TEXTS, ...SECRETS, 'members', 'nonVoters', ...SCALARS];
/** The HTTP port is this far above the member's own, unless it is set. */
const HTTP_OFFSET = 1_000;
const ALONE: Address = { host: '127.0.0.1', port: 7_100 };

export async function loadSettings(
  file: string | undefined,
  environment: NodeJS.ProcessEnv,
): Promise<Settings> {
  const given = file === undefined ? {} : fromFile(file);
  const overrides = fromEnvironment(environment);
  for (const secret of SECRETS) {
    // Either form in the environment replaces both forms in the file.
    if (!(secret in overrides || `${secret}File` in overrides)) continue;
    delete given[secret];
    delete given[`${secret}File`];
  }
  return settingsOf({ ...given, ...overrides });
}

function variableOf(name: string): string {
  return `DS_CLUSTER_${name.replace(/[A-Z]/g, '_$&').toUpperCase()}`;
}

function fromFile(file: string): Given {
  const text = readText('the settings', file);
  let given: unknown;
  try {
    given = JSON.parse(text);
  } catch (cause) {
    throw invalid(`'${file}' ${explainSyntaxError(text, cause as Error)}`);
  }
  if (!isPlainObject(given)) throw invalid(`'${file}' must hold a JSON object`);
  const entries = Object.entries(given as Given).map(([name, value]) => {
    if (!NAMES.includes(name)) {
      throw invalid(
        `'${file}' has an unknown setting '${name}'; the settings are ${NAMES.join(', ')}`,
      );
    }
    if (ADDRESSES.includes(name) && typeof value === 'number') return [name, String(value)];
    if (TEXTS.includes(name) && (typeof value !== 'string' || value === '')) {
      throw invalid(`'${file}': ${name} must be a non-empty string, got ${JSON.stringify(value)}`);
    }
    checkUnpadded(`'${file}': ${name}`, name, value);
    return [name, PATHS.includes(name) ? resolve(dirname(file), value as string) : value];
  });
  return Object.fromEntries(entries);
}

function fromEnvironment(environment: NodeJS.ProcessEnv): Given {
  checkSpelling(environment);
  const given: Given = {};
  for (const name of NAMES) {
    const text = environment[variableOf(name)];
    if (!text) continue;
    checkUnpadded(variableOf(name), name, text);
    const items = text.split(',').map((item) => item.trim());
    if (name === 'members') given[name] = membersOf(items);
    else if (SCALARS.includes(name) && /^([1-9]\d*|true|false)$/.test(text))
      given[name] = JSON.parse(text);
    else given[name] = name === 'nonVoters' ? items : text;
  }
  return given;
}

/** A stray space would silently name another cluster, zone or directory. */
function checkUnpadded(where: string, name: string, value: unknown): void {
  if (!TEXTS.includes(name) || value === String(value).trim()) return;
  throw invalid(`${where} must not begin or end with whitespace, got ${JSON.stringify(value)}`);
}

/** Rejects only near misses, because Kubernetes adds variables with this prefix for a service. */
function checkSpelling(environment: NodeJS.ProcessEnv): void {
  const stem = (variable: string): string => variable.toUpperCase().replace(/_|S$/g, '');
  const variables = NAMES.map(variableOf);
  for (const given of Object.keys(environment)) {
    const meant = variables.find((variable) => stem(variable) === stem(given));
    if (meant === undefined || meant === given) continue;
    throw invalid(`there is no setting ${given}; rename the variable to ${meant}`);
  }
}

function membersOf(items: readonly string[]): Record<string, string> {
  const members = new Map<string, string>();
  for (const item of items) {
    const [, name, address] = /^([^=]+)=(.+)$/.exec(item) ?? [];
    if (!name || !address || members.has(name)) {
      const wanted = 'must list each member once, like a=ws://10.0.0.1:7100,b=ws://10.0.0.2:7100';
      throw invalid(`${variableOf('members')} ${wanted}, got '${item}'`);
    }
    members.set(name, address);
  }
  return Object.fromEntries(members);
}

async function settingsOf(given: Given): Promise<Settings> {
  for (const name of ['name', 'directory']) {
    if (given[name] !== undefined) continue;
    throw invalid(`${name} is not set: put it in the file of --config, or set ${variableOf(name)}`);
  }
  const [keys = [], tokens = [], adminTokens = []] = SECRETS.map((name) => secretsIn(given, name));
  if (!adminTokens.every(isAdminToken)) {
    throw invalid(
      'adminToken must have 32 to 4,096 visible ASCII characters: openssl rand -hex 32',
    );
  }
  if (adminTokens.some((token) => keys.includes(token) || tokens.includes(token))) {
    throw invalid('adminToken must differ from key and token');
  }
  const { name, directory, self, members, zone, nonVoters, tlsCert, tlsKey, tlsCa } = given;
  const own = (members as Given | undefined)?.[String(self ?? 'a')];
  const bound = typeof own === 'string' && URL.canParse(own) ? listenAt(own) : ALONE;
  const listen = given.listen === undefined ? undefined : addressOf('listen', given.listen, bound);
  const { host, port } = listen ?? bound;
  const http = { host, port: port + HTTP_OFFSET };
  const merges = given.merges && (await importModule('merges', given.merges as string));
  const member = {
    name,
    directory,
    self,
    members,
    ...(given.bootstrap !== undefined && { bootstrap: given.bootstrap }),
    zone,
    leaderZone: given.leaderZone,
    electionTimeoutMs: given.electionTimeoutMs,
    leaseReads: given.leaseReads,
    leaseMs: given.leaseMs,
    nonVoters,
    listen,
    key: keys.length > 1 ? keys : keys[0],
    token: tokens.length > 0 ? tokens : undefined,
    ...((tlsCert ?? tlsKey ?? tlsCa) ? { tls: { cert: tlsCert, key: tlsKey, ca: tlsCa } } : {}),
    merges: merges && { ...merges },
  };
  return {
    // `openCluster` validates the rest.
    member: member as OpenClusterOptions,
    http: addressOf('http', given.http ?? String(http.port), http),
    adminTokens,
  };
}

function secretsIn(given: Given, name: string): string[] {
  const [value, file] = [given[name], given[`${name}File`] as string | undefined];
  if (value === undefined && file === undefined) return [];
  if (value !== undefined && file !== undefined)
    throw invalid(`set ${name} or ${name}File, not both`);
  const texts = file === undefined ? [value].flat() : [readSecrets(`${name}File`, file)];
  const secrets = texts.flatMap((text) => (typeof text === 'string' ? secretsOf(text) : ['']));
  // The errors of `openCluster` would quote a secret that is too short.
  if (secrets.length > 0 && secrets.every((secret) => secret.length >= 32)) return secrets;
  throw invalid(`${name} must be a secret of at least 32 characters: openssl rand -hex 32`);
}

function addressOf(name: string, given: unknown, fallback: Address): Address {
  const [, host = fallback.host, port] = /^(?:\[?(.+?)\]?:)?(\d{1,5})$/.exec(String(given)) ?? [];
  if (port !== undefined && Number(port) < 65_536) return { host, port: Number(port) };
  throw invalid(`${name} must be PORT or HOST:PORT, with a port below 65536, got '${given}'`);
}

export async function importModule(what: string, path: string): Promise<Record<string, unknown>> {
  try {
    return await import(pathToFileURL(resolve(path)).href);
  } catch (cause) {
    throw invalid(`cannot load ${what}: ${(cause as Error).message}`, cause);
  }
}
