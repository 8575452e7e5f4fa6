new Worker('/writer.js', { type: 'module' });
