import { expect, it } from 'vitest';
import { hostnameOf } from '../../src/http/route-table.ts';

it.each([
  'Admin.test',
  'admin.test.:80',
  'admin.test:x',
  'admin.test:1:2',
  '%61dmin.test',
  'admin.test..',
  'admin.test,x',
])('the host %s is routed as admin.test', (host) => {
  expect(hostnameOf(host)).toBe('admin.test');
});

it('an IPv6 address keeps its colons', () => {
  expect(hostnameOf('[::1]:8080')).toBe('[::1]');
});
