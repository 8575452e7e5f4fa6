/** The entry point from which a release's RPC and in-memory network are bundled. */
export { Requests } from '@ds/transport';
export { MemoryNetwork } from '@ds/transport/memory';
