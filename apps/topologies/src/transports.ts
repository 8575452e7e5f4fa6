/** The transports that can connect the nodes, by their `--transport` name. */
export const TRANSPORT_TITLES = { websocket: 'WebSockets', nats: 'NATS' } as const;

export type TransportName = keyof typeof TRANSPORT_TITLES;

export function isTransportName(name: string): name is TransportName {
  return Object.hasOwn(TRANSPORT_TITLES, name);
}
