/**
 * One call for what most people want: this machine's files, WebSockets between the members, an LSM
 * tree below.
 */

import { systemClock } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  name,
  recordOf,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { nodeFileSystem } from '@ds/storage/node';
import { MemoryNetwork } from '@ds/transport/memory';
import { openWebSocketTransport } from '@ds/transport-ws';
import { Certificates, type ClusterTls } from './certificates.ts';
import type { Cluster } from './cluster.ts';
import { openDoor } from './client-listener.ts';
import { warn } from './errors.ts';
import { type OpenMemberOptions, openMember } from './open-member.ts';

export interface OpenClusterOptions {
  /** The cluster's name, the same on every member. */
  readonly name: string;
  /** Where this member keeps its data; made when absent. */
  readonly directory: string;
  /** This member's name; needed where there are several. @default 'a' */
  readonly self?: string | undefined;
  /**
   * All members with the addresses at which the others reach them, such as
   * `{ a: 'ws://10.0.0.1:7100' }`, or `wss://` with `tls`; the same on every one. Who takes part is
   * looked at only while there is no data. @default this member alone, without a network
   */
  readonly members?: Readonly<Record<string, string>> | undefined;
  /**
   * The secret that all members share: at least 16 random bytes, or 32 random characters. Needed
   * with `members`.
   */
  readonly key?: Uint8Array | string | undefined;
  /**
   * Lets in who is no member and calls `connectCluster` with it: another secret than the key, the
   * same on every member. Several while one replaces another. @default nobody
   */
  readonly token?: string | readonly string[] | undefined;
  /**
   * Encrypts what members and clients say to each other: this member's certificate, its private
   * key, and who has signed the certificates of all. Each is a file in PEM, or its text. Files may
   * be replaced while the member runs. @default not encrypted
   */
  readonly tls?: ClusterTls | undefined;
  /**
   * Where to listen, if not at the port of this member's address, on all of the machine's
   * interfaces.
   */
  readonly listen?: { readonly host?: string; readonly port: number } | undefined;
  /** Told what a person has to mend. @default a line on the console */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const KEY = validator<Uint8Array | string>(
  'a secret of 16 random bytes or 32 random characters, the same on every member',
  (value) =>
    (value instanceof Uint8Array && value.length >= 16) ||
    (typeof value === 'string' && value.length >= 32),
  'object',
);

export const TOKEN: Validator<string> = validator(
  'a secret of 32 to 4,096 random characters, which is not the key of the members',
  (value) => typeof value === 'string' && value.length >= 32 && value.length <= 4_096,
  'string',
);

const FIELDS: Fields<OpenClusterOptions> = {
  name: required(name),
  directory: required(name),
  self: name,
  members: recordOf(name),
  key: KEY,
  token: validator(
    'a secret of 32 random characters, or a list of such',
    (value) => [value].flat().every((one) => TOKEN.accepts(one)) && [value].flat().length > 0,
  ),
  tls: validator('{ cert, key, ca }, each a string: a file in PEM, or its text', (value) =>
    isTls(value, ['cert', 'key']),
  ),
  listen: validator(
    '{ host, port }, the port a number',
    (value) => typeof (value as { port?: unknown })?.port === 'number',
  ),
  onProblem: validator('a function', (value) => typeof value === 'function'),
};

/** Whether `value` has all of `names`, and nothing else but perhaps `ca`. */
export function isTls(value: unknown, names: readonly string[]): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const given = Object.entries(value).filter(([, pem]) => pem !== undefined);
  return (
    names.every((name) => given.some(([known]) => known === name)) &&
    given.every(([name, pem]) => typeof pem === 'string' && ['ca', ...names].includes(name))
  );
}

/**
 * Opens this machine's member. A new cluster begins when all members are up, one with data as soon
 * as a majority is; calls wait until then.
 */
export async function openCluster(options: OpenClusterOptions): Promise<Cluster> {
  const given = checkOptions('openCluster', options, FIELDS);
  const { members = {}, directory, onProblem } = given;
  const names = Object.keys(members);
  if (given.members && names.length === 0) {
    throw new RangeError('openCluster: members is empty: name all, or leave it out to be alone');
  }
  // With a default, three machines that forget their names would all be the same one.
  const { self = names.length > 1 ? undefined : 'a' } = given;
  if (self === undefined || (names.length > 0 && !names.includes(self))) {
    const got = self === undefined ? 'undefined' : `'${self}'`;
    throw new TypeError(`openCluster: self has to be one of ${names.join(', ')}, got ${got}`);
  }
  checkAddresses('openCluster', members);
  checkEncryption(members, given.tls);
  const network = await openNetwork(given, self, members);
  return openMember({
    ...network,
    name: given.name,
    self,
    members: names.length > 0 ? names : [self],
    address: members[self],
    fileSystem: nodeFileSystem(),
    directory,
    clock: systemClock,
    onProblem,
  });
}

/** @throws {TypeError} for what is no URL of a WebSocket, and for one that two members have */
export function checkAddresses(who: string, members: Readonly<Record<string, string>>): void {
  const known = new Map<string, string>();
  for (const [member, address] of Object.entries(members)) {
    // Without its scheme `localhost:7100` is a URL as well, of another kind.
    if (!/^wss?:[/][/]/i.test(address) || !URL.canParse(address)) {
      const wanted = `the address of '${member}' is like ws://10.0.0.1:7100`;
      throw new TypeError(`${who}: ${wanted}, got '${address}'`);
    }
    const { href } = new URL(address);
    const other = known.get(href);
    if (other !== undefined) {
      const both = `'${other}' and '${member}' have the same address, '${address}'`;
      throw new TypeError(`${who}: ${both}: give each its own`);
    }
    known.set(href, member);
  }
}

function checkEncryption(
  members: Readonly<Record<string, string>>,
  tls: ClusterTls | undefined,
): void {
  const isEncrypted = tls !== undefined;
  const addresses = Object.values(members);
  const other = addresses.find((address) => /^wss:/i.test(address) !== isEncrypted);
  if (isEncrypted && (other !== undefined || addresses.length === 0)) {
    const got = other === undefined ? 'there are none' : `got '${other}'`;
    throw new TypeError(`openCluster: with tls all addresses in members begin with wss://, ${got}`);
  }
  if (other === undefined) return;
  throw new TypeError(
    `openCluster: '${other}' needs tls: { cert, key, ca }; see the README on TLS`,
  );
}

type MemberNetwork = Pick<OpenMemberOptions, 'transport' | 'door' | 'closeNetwork'>;

async function openNetwork(
  { key, token, tls, listen, onProblem }: OpenClusterOptions,
  self: string,
  members: Readonly<Record<string, string>>,
): Promise<MemberNetwork> {
  const address = members[self];
  if (address === undefined) {
    if (token !== undefined) {
      throw new TypeError('openCluster: clients need an address; give this member one in members');
    }
    // Machines whose lists were not found would each lead a cluster of their own.
    if (key !== undefined || listen !== undefined) {
      const advice = 'name all in members, or leave them out to be alone';
      throw new TypeError(`openCluster: key and listen are for several members: ${advice}`);
    }
    return { transport: new MemoryNetwork().join(self) };
  }
  if (key === undefined) {
    throw new TypeError('openCluster: members need a key, the same on every one of them');
  }
  const tokens = token === undefined ? [] : [token].flat();
  if (tokens.some((one) => one === key)) {
    throw new TypeError('openCluster: token has to be another secret than key');
  }
  const told = onProblem && {
    onProblem: (problem: Error) => onProblem(problem.message),
  };
  const certificates =
    tls &&
    new Certificates({
      ...{ tls, address, fileSystem: nodeFileSystem(), clock: systemClock },
      onProblem: onProblem ?? warn,
    });
  const transport = await openWebSocketTransport({
    self,
    peers: members,
    key: typeof key === 'string' ? new TextEncoder().encode(key) : key,
    listen: {
      ...(listen ?? listenAt(address)),
      ...(certificates && { tls: () => certificates.pem }),
    },
    ...(certificates && { tls: () => certificates.pem }),
    ...told,
  });
  if (tokens.length === 0) return { transport };
  const door = await openDoor(transport, tokens, told);
  const closeNetwork = async (): Promise<void> => {
    await door.close();
    await transport.close();
  };
  return { transport, door, closeNetwork };
}

/** On the loopback interface alone where the address is one of it. */
function listenAt(address: string): { readonly host: string; readonly port: number } {
  const { hostname, port, protocol } = new URL(address);
  const isLocal = hostname === 'localhost' || hostname.startsWith('127.') || hostname === '[::1]';
  const host = isLocal ? hostname.replace(/[[\]]/g, '') : '0.0.0.0';
  return { host, port: Number(port) || (protocol === 'wss:' ? 443 : 80) };
}
