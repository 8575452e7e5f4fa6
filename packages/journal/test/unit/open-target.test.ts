import { expect, it } from 'vitest';
import { openTarget } from '../../src/bin/open-target.ts';

it('--key does not quote a secret in place of its file', async () => {
  const options = { node: 'a', key: '0123456789abcdef', mayBegin: false, readOnly: true };
  await expect(openTarget('ws://127.0.0.1:1', options)).rejects.toThrow(
    /^cannot read --key: ENOENT: no such file; pass the path of a file, not the secret$/,
  );
});
