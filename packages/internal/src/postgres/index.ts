/** What the PostgreSQL stores share: connections, error classes, commits and failover detection. */
export * from './connections.ts';
export * from './errors.ts';
export * from './failover.ts';
export * from './pool.ts';
export { AS_LOGIN_ROLE, shareOf } from './share.ts';
export * from './transactions.ts';
