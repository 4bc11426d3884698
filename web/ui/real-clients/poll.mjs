// The client that `make real-clients` runs in Node.js and in Chromium. See cmd/test/clients.
const url = globalThis.location?.origin ?? process.argv[2]

if (globalThis.process?.argv[3] === 'prepared') {
  const { Agent, setGlobalDispatcher } = await import('undici')
  setGlobalDispatcher(new Agent({ allowH2: false }))
}

for (;;) {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(5000) })
    const body = await response.text()
    console.log(`result: ${response.status} ${body.split('\n')[0]}`)
  } catch (error) {
    console.log(`result: ${error}`)
  }

  await new Promise((resolve) => setTimeout(resolve, 1000))
}
