// Packs the build in dist/ into dist.zip, which is committed so that Go alone builds a binary with the UI.
// With --check, it only verifies that dist.zip matches the build.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { brotliCompressSync, brotliDecompressSync, gunzipSync, gzipSync } from 'node:zlib'

import { unzipSync, zipSync } from 'fflate'

const dist = new URL('dist/', import.meta.url)
const archive = new URL('dist.zip', import.meta.url)

// Assets get a Brotli and a gzip copy, so that a node compresses nothing.
const plain = { suffix: '', level: 9, encode: (data) => data, decode: (data) => data }
const brotli = { suffix: '.br', level: 0, encode: brotliCompressSync, decode: brotliDecompressSync }
const gzip = { suffix: '.gz', level: 0, encode: (data) => gzipSync(data, { level: 9 }), decode: gunzipSync }

const assets = readdirSync(new URL('assets', dist)).map((name) => 'assets/' + name)
const entries = ['index.html', ...assets.toSorted()].flatMap((name) => {
  const data = readFileSync(new URL(name, dist))
  const codings = /\.(html|png|woff2)$/.test(name) ? [plain] : [plain, brotli, gzip]
  return codings.map((coding) => ({ name: name + coding.suffix, data, coding }))
})

// Compressed bytes vary between versions of Node.js, so this compares what they decompress to.
function differences() {
  const packed = existsSync(archive) ? unzipSync(readFileSync(archive)) : {}
  const changed = entries.filter(({ name, data, coding }) => !packed[name] || !data.equals(coding.decode(packed[name])))
  const extra = Object.keys(packed).filter((name) => !entries.some((entry) => entry.name === name))
  return [...changed.map((entry) => entry.name), ...extra]
}

const stale = differences()
if (stale.length > 0 && process.argv.includes('--check')) {
  console.error(
    `web/ui/dist.zip does not match its sources, starting with ${stale[0]}. Run make ui and commit the result.`,
  )
  process.exitCode = 1
} else if (stale.length > 0) {
  const files = entries.map(({ name, data, coding }) => [name, [coding.encode(data), { level: coding.level }]])
  writeFileSync(archive, zipSync(Object.fromEntries(files), { mtime: new Date(2000, 0, 1) }))
}
