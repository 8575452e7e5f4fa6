// The real server, except that n2 exits mid-import as if its disk were full.
const option = (name) => process.argv[process.argv.indexOf(name) + 1];

async function committed() {
  const response = await fetch(`http://${option('--http')}/status`);
  return (await response.json()).commitIndex;
}

await import(process.env.DS_TEST_SERVER);

if (option('--id') === 'n2') {
  setInterval(async () => {
    // The status is unavailable until the server listens.
    if ((await committed().catch(() => 0)) < 100) return;
    console.error('The disk is full: free some space and start again.');
    process.exit(5);
  }, 20);
}
