/**
 * Lets the binary client follow membership changes. The given URLs may be proxies, so they are
 * always kept.
 *
 * Invariant: a discovered node gets requests only while its current connection has reported the
 * same cluster as the first node that reported one.
 */
import type { ClientTransport } from '@ds/transport-ws';
import { DIRECTORY_CHANNEL, decodeDirectoryMessage, mayDial } from '../formats/member-directory.ts';

/** Keeps `transport` connected to the members until it closes, and reports the usable ones. */
export function discoverNodes(
  transport: ClientTransport,
  given: Readonly<Record<string, string>>,
  onChange: (nodes: readonly string[]) => void,
): void {
  const dialled = new Map<string, string>();
  const verified = new Set<string>();
  let followed: number | undefined;
  let latestIndex = -1;
  const report = (): void => onChange([...Object.keys(given), ...verified]);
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
    if (dialled.has(from)) verified.add(from);
    if (index >= latestIndex) {
      latestIndex = index;
      for (const [id, url] of members) {
        if (Object.hasOwn(given, id) || dialled.get(id) === url) continue;
        if (!mayDial(url, Object.values(given), 'ws')) continue;
        dialled.set(id, url);
        verified.delete(id);
        transport.setNode(id, url);
      }
      for (const id of dialled.keys()) {
        // The reporting node stays, because it may be the only source of further changes.
        if (id === from || members.some(([member]) => member === id)) continue;
        dialled.delete(id);
        verified.delete(id);
        transport.removeNode(id);
      }
    }
    report();
  });
}
