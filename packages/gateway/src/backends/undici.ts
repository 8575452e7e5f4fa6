/** undici, as it must be loaded to work on Bun and Deno too. */

// Bun replaces the bare name with a module of its own, whose `Pool` and `Client` do nothing.
export { buildConnector, Client, type Dispatcher, Pool } from 'undici/index.js';
