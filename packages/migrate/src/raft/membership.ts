/**
 * Adds to the membership entries of a version 1 Raft log the ids that the current format needs: one
 * for the group, and one for each member's disk.
 *
 * Members may be converted on different hosts, and Raft requires the same entry to have the same
 * bytes on all of them. The ids are therefore computed from names alone. The cluster id is the only
 * value that every member stores, however far its log is compacted.
 */

import { concat } from '@ds/internal';
import type { Configuration } from '@ds/raft';
import { crc32 } from '@ds/storage/internal';
import { FieldReader, uint } from './fields.ts';

const UTF8 = new TextEncoder();

/**
 * `@ds/raft` chooses its random ids below this bound. Converted groups get ids at or above it, so
 * they can be recognized.
 */
const IDENTITY_BOUND = 2 ** 30;

/** The default of every transport. Version 1 recorded no limit, and a group needs one. */
const MAX_MESSAGE_BYTES = 2 ** 20;

function hash(...names: readonly string[]): number {
  const bytes = UTF8.encode(JSON.stringify(names));
  return crc32(bytes, 0, bytes.length);
}

export function groupIdentity(clusterId: string): number {
  return IDENTITY_BOUND + (hash(clusterId) % IDENTITY_BOUND);
}

export function diskIdentity(clusterId: string, member: string): number {
  return 1 + (hash(clusterId, member) % (IDENTITY_BOUND - 1));
}

/**
 * Converts a membership entry of version 1. Its bytes are `autoLeave u8`, then the voters, outgoing
 * voters, learners and next learners, each as `count u8, { length u8, id }...`.
 *
 * The result has no addresses, and the default limit on message size. Members announce their
 * addresses, and larger limits, to the leader when they start.
 */
export function convertConfiguration(bytes: Uint8Array, clusterId: string): Configuration {
  const reader = new FieldReader(bytes);
  const ids = (): string[] =>
    Array.from({ length: reader.uint(1) }, () => reader.text(reader.uint(1)));
  const autoLeave = reader.uint(1) === 1;
  const lists = { voters: ids(), outgoing: ids(), learners: ids(), learnersNext: ids() };
  reader.finish();
  const members = membersOf(lists);
  const places = Object.fromEntries(
    members.map((id) => [
      id,
      { disk: diskIdentity(clusterId, id), address: '', maxMessageBytes: MAX_MESSAGE_BYTES },
    ]),
  );
  // A node that is still waiting to join a cluster has an empty list of members. It gets no group
  // id here, and later adopts that of its leader.
  const group = members.length === 0 ? 0 : groupIdentity(clusterId);
  return { ...lists, votersNext: [], autoLeave, group, places };
}

/** The payload of a configuration entry in log version 5, for a converted configuration. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const { autoLeave, voters, outgoing, learners, learnersNext, votersNext } = configuration;
  const lists = [voters, outgoing, learners, learnersNext, votersNext].flatMap((ids) => [
    [ids.length],
    ...ids.map((id) => UTF8.encode(id)).map((id) => concat([id.length], id)),
  ]);
  const noFormerGroup = new Uint8Array(24);
  const noAddress = [0];
  const places = membersOf(configuration).map((id) =>
    concat(uint(8, configuration.places[id]!.disk), uint(8, MAX_MESSAGE_BYTES), noAddress),
  );
  const group = uint(8, configuration.group);
  return concat([autoLeave ? 1 : 0], ...lists, group, noFormerGroup, ...places);
}

function membersOf(lists: Pick<Configuration, 'voters' | 'outgoing' | 'learners'>): string[] {
  return [...new Set([...lists.voters, ...lists.outgoing, ...lists.learners])].sort();
}
