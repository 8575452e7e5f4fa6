import { StorageError } from '@ds/storage';
import { inPreallocatedSpace } from '@ds/storage/internal';
import { expect, it } from 'vitest';

it('names the cause and the remedy of a failed write within preallocated space', () => {
  const write = (): never => {
    throw new StorageError('STORAGE_FULL', 'EFBIG: file too large');
  };
  const message = expect.stringMatching(/^log-1: .*EFBIG: file too large.*restart the process$/);
  expect(() => inPreallocatedSpace('log-1', write)).toThrow(
    expect.objectContaining({ code: 'STORAGE_IO', message }),
  );
});
