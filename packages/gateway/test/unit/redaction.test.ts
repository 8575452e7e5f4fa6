import { expect, it } from 'vitest';
import { withoutCredentials } from '../../src/monitoring/redaction.ts';

it.each([
  ['/b/k?X-Amz-Expires=60&X-Amz-Signature=0f1e', '/b/k?X-Amz-Expires=60&X-Amz-Signature=REDACTED'],
  ['/k?Signature=a%2Bb&sig=c&design=d', '/k?Signature=REDACTED&sig=REDACTED&design=d'],
  ['/a&sig=b', '/a&sig=b'],
])('the access log shows %s without its credentials', (target, logged) => {
  expect(withoutCredentials(target)).toBe(logged);
});
