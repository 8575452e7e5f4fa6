/**
 * Lets the binary client follow membership changes. The given URLs may be proxies, so they are
 * always kept. While one does not connect, it takes turns with the URL that its member announces.
 *
 * Invariant: a node at a discovered URL gets requests only while its current connection has reported
 * the same cluster as the first node that reported one.
 */
import type { Clock } from '@ds/clock';
import { AlternateAddresses } from '@ds/raft/internal';
import type { ClientTransport } from '@ds/transport-ws';
import { DIRECTORY_CHANNEL, decodeDirectoryMessage, mayDial } from '../formats/member-directory.ts';

/** A client needs at least one node. Its calls wait for this one as for any that is not connected. */
const NO_NODE = 'no verified node';

/**
 * Keeps `transport` connected to the members, and reports the usable ones. Call the result when the
 * transport closes.
 */
export function discoverNodes(
  transport: ClientTransport,
  clock: Clock,
  given: Readonly<Record<string, string>>,
  onChange: (nodes: readonly string[]) => void,
): () => void {
  const announced = new Map<string, string>();
  /** The nodes that are dialled at a discovered URL. */
  const discovered = new Set<string>();
  const verified = new Set<string>();
  let followed: number | undefined;
  let latestIndex = -1;

  const givenUrl = (id: string): string | undefined =>
    Object.hasOwn(given, id) ? given[id] : undefined;
  const report = (): void => {
    const usable = [...Object.keys(given).filter((id) => !discovered.has(id)), ...verified];
    onChange(usable.length > 0 ? usable : [NO_NODE]);
  };
  /** Without a URL, it stops dialling. */
  const dial = (id: string, url: string | undefined): void => {
    verified.delete(id);
    if (url === undefined || url === givenUrl(id)) discovered.delete(id);
    else discovered.add(id);
    if (url === undefined) transport.removeNode(id);
    else transport.setNode(id, url);
    report();
  };
  const alternates = new AlternateAddresses({ transport, clock, dial });

  const channel = transport.channel(DIRECTORY_CHANNEL, decodeDirectoryMessage);
  transport.onPeer(({ kind, peer }) => {
    if (kind === 'up') channel.send(peer, 'subscribe');
    else if (verified.delete(peer)) report();
  });
  channel.onMessage((from, message) => {
    if (message === 'subscribe' || message.cluster === 0) return;
    const { cluster, index, members } = message;
    followed ??= cluster;
    if (cluster !== followed) return;
    if (discovered.has(from)) verified.add(from);
    if (index >= latestIndex) {
      latestIndex = index;
      for (const [id, url] of members) {
        if (announced.get(id) === url || !mayDial(url, Object.values(given), 'ws')) continue;
        announced.set(id, url);
        dial(id, givenUrl(id) ?? url);
        alternates.set(id, givenUrl(id) ?? url, url);
      }
      for (const id of announced.keys()) {
        // The reporting node stays, because it may be the only source of further changes.
        if (id === from || members.some(([member]) => member === id)) continue;
        announced.delete(id);
        alternates.delete(id);
        dial(id, givenUrl(id));
      }
    }
    report();
  });
  return () => alternates.close();
}
