new Worker(`/workload.js${location.search}`, { type: 'module' });
