/**
 * Makes a server treat an offer of another protocol than WebSocket as an ordinary request. `Upgrade`
 * is an offer that a server may ignore (RFC 9110, section 7.8), and `curl --http2` and Java's
 * HttpClient offer h2c by default. Once a server has an 'upgrade' listener, Node would otherwise
 * give it every request that makes an offer.
 */
import type { IncomingMessage } from 'node:http';

interface Server {
  /** Node keeps the server's option of this name here. */
  shouldUpgradeCallback?: (request: IncomingMessage) => boolean;
}

const changed = new WeakSet<object>();

/** @param isDeclining asked for each offer, since another 'upgrade' listener may want it */
export function declineOtherUpgrades<S extends object>(
  server: S,
  isDeclining: (server: S) => boolean,
): void {
  const { shouldUpgradeCallback: shouldUpgrade } = server as Server;
  if (shouldUpgrade === undefined || changed.has(server)) return;
  changed.add(server);
  (server as Server).shouldUpgradeCallback = (request) =>
    (offersWebSocket(request) || !isDeclining(server)) && shouldUpgrade.call(server, request);
}

function offersWebSocket({ headers }: IncomingMessage): boolean {
  return /(^|,)\s*websocket\s*($|[,/])/i.test(headers.upgrade ?? '');
}
