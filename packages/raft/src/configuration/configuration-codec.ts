/**
 * Binary encoding of a configuration, used in log entries, segment records, staged snapshots and
 * messages:
 *
 *     auto-leave u8, then for each of voters, outgoing, learners, learnersNext, votersNext:
 *     count u8, { length u8, id in UTF-8 }...
 *     group u64, predecessor (group u64, index u64, term u64; zeros if none),
 *     then for each member, sorted: disk u64, message limit u64, length u8, address in UTF-8
 *
 * The encoding is canonical. The decoder enforces the invariants in configuration.ts, so decoded
 * values need no further validation.
 */
import { checkNodeId, type NodeId } from '@ds/transport';
import { readU64, writeU64 } from '../big-endian.ts';
import { isCount } from '../counts.ts';
import {
  type Configuration,
  type FormerGroup,
  MAX_MEMBERS,
  memberInfo,
  memberInfoTable,
  membersOf,
} from './configuration.ts';

/** Maximum address length, in bytes. */
export const MAX_ADDRESS_BYTES = 250;

/** Maximum encoded size. An id has at most 128 bytes and appears in at most two lists. */
export const MAX_CONFIGURATION_BYTES: number =
  38 + MAX_MEMBERS * (2 * 129 + 17 + MAX_ADDRESS_BYTES);

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const { voters, outgoing, learners, learnersNext, votersNext, autoLeave } = configuration;
  const lists = [voters, outgoing, learners, learnersNext, votersNext];
  const members = membersOf(configuration);
  // Upper bound: three bytes per character, and 17 bytes plus the address per member.
  let size = 1 + lists.length + 4 * 8;
  for (const list of lists) for (const id of list) size += 1 + 3 * id.length;
  for (const id of members) size += 17 + 3 * memberInfo(configuration, id).address.length;
  const bytes = new Uint8Array(size);
  let at = 0;
  const addText = (text: string): void => {
    const { written } = encoder.encodeInto(text, bytes.subarray(at + 1));
    bytes[at] = written;
    at += 1 + written;
  };
  const addCount = (value: number): void => {
    writeU64(bytes, at, value);
    at += 8;
  };
  bytes[at++] = autoLeave ? 1 : 0;
  for (const list of lists) {
    bytes[at++] = list.length;
    for (const id of list) addText(id);
  }
  const { group, former = { group: 0, index: 0, term: 0 } } = configuration;
  for (const value of [group, former.group, former.index, former.term]) addCount(value);
  for (const id of members) {
    const { disk, address, maxMessageBytes } = memberInfo(configuration, id);
    addCount(disk);
    addCount(maxMessageBytes);
    addText(address);
  }
  return bytes.slice(0, at);
}

/**
 * Decodes and validates a configuration.
 * @throws {TypeError} for malformed input.
 */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  let at = 0;
  const byte = (): number => {
    const value = bytes[at++];
    if (value === undefined) throw new TypeError('truncated configuration');
    return value;
  };
  const text = (): string => {
    const length = byte();
    if (at + length > bytes.length) throw new TypeError('truncated configuration');
    at += length;
    return decoder.decode(bytes.subarray(at - length, at));
  };
  const count = (): number => {
    if (at + 8 > bytes.length) throw new TypeError('truncated configuration');
    at += 8;
    const value = readU64(bytes, at - 8);
    if (!isCount(value)) throw new TypeError('integer out of range');
    return value;
  };
  const ids = (): NodeId[] => {
    const list: NodeId[] = [];
    for (let left = byte(); left > 0; left -= 1) {
      const id = text();
      checkNodeId(id);
      // Strictly ascending order also rules out duplicates.
      if (list.length > 0 && id <= list[list.length - 1]!) throw new TypeError('ids out of order');
      list.push(id);
    }
    return list;
  };
  const flags = byte();
  const lists = {
    voters: ids(),
    outgoing: ids(),
    learners: ids(),
    learnersNext: ids(),
    votersNext: ids(),
    autoLeave: flags === 1,
    group: count(),
    former: formerOf(count(), count(), count()),
    places: {},
  };
  const places = memberInfoTable(membersOf(lists), () => {
    const place = { disk: count(), maxMessageBytes: count(), address: text() };
    if (encoder.encode(place.address).length > MAX_ADDRESS_BYTES) {
      throw new TypeError('address too long');
    }
    return place;
  });
  const configuration: Configuration = { ...lists, places };
  if (flags > 1 || at !== bytes.length) throw new TypeError('malformed configuration');
  checkInvariants(configuration);
  return configuration;
}

function formerOf(group: number, index: number, term: number): FormerGroup | undefined {
  if (group > 0) return { group, index, term };
  if (index + term > 0) throw new TypeError('malformed predecessor cluster');
  return undefined;
}

/**
 * Checks the invariants in configuration.ts. An empty configuration is valid: a node yet to join.
 */
function checkInvariants(configuration: Configuration): void {
  const { voters, outgoing, learners, learnersNext, votersNext, autoLeave } = configuration;
  const isOut = new Set(outgoing);
  const roles = new Set([...voters, ...learners, ...learnersNext]);
  const isApart = roles.size === voters.length + learners.length + learnersNext.length;
  const isSound =
    isApart &&
    learnersNext.every((id) => isOut.has(id)) &&
    !learners.some((id) => isOut.has(id)) &&
    votersNext.every((id) => learners.includes(id)) &&
    (voters.length > 0 || roles.size + isOut.size === 0) &&
    (!autoLeave || isOut.size > 0) &&
    roles.size + isOut.size <= 2 * MAX_MEMBERS;
  if (!isSound) throw new TypeError('the configuration violates its invariants');
}
