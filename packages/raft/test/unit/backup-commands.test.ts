import { expect, it } from 'vitest';
import { BACKUP_COMMANDS } from '../../src/bin/backup-commands.ts';

it.each(['a,b,', 'a,,b', 'a,b=ws://b:7000', 'a=ws://a:7000'])(
  'restore refuses --members %s before it reads the backup',
  async (members) => {
    const args = ['absent.backup', 'absent', '--self', 'a', '--members', members];
    await expect(BACKUP_COMMANDS.get('restore')!(args)).rejects.toThrow('ids without addresses');
  },
);
