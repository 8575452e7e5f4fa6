/**
 * Conformance suite for implementations of the `Kv` port:
 *
 * ```ts
 * kvConformance({ describe, it }, 'my store', { guarantees, open });
 * ```
 *
 * It tests each declared guarantee and the rejection of each undeclared one.
 */
export type { KvConformance, KvSubject } from './conformance/fixture.ts';
export { kvConformance } from './conformance/suite.ts';
