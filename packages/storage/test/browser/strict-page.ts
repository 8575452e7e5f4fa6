/** Reads many JSON values under a Content-Security-Policy that forbids generated code. */
import { typedStore } from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';
import { NATIVE_READS } from '../../src/typed/json-reader.ts';

declare function report(value: unknown): Promise<unknown>;

const policy = document.createElement('meta');
policy.httpEquiv = 'Content-Security-Policy';
policy.content = "default-src 'self'";
document.head.append(policy);

const db = typedStore<{ id: number }>(new MemoryStore());
await db.put('user', { id: 1 });
let sum = 0;
for (let count = 0; count < NATIVE_READS + 100; count += 1) sum += db.get('user')!.id;

// Violations are reported in order, so any of the store's would arrive before this one.
const violations: string[] = [];
document.addEventListener('securitypolicyviolation', ({ blockedURI }) => {
  violations.push(blockedURI);
  if (blockedURI === 'inline') void report({ reads: sum - NATIVE_READS, violations });
});
document.head.append(Object.assign(document.createElement('script'), { text: '0' }));
