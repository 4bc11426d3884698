// Tells stories of the UI against real nodes: `node stories/run.mjs [--short] [--variant=390-dark] [NAME…]`. MERIDIAN names the program (by default bin/meridian),
// CHROMIUM the browser, STORIES_DIR where pictures of failures go. As root on Linux it works in a network namespace of its own, so that
// ports are free whatever else runs. It ends with 1 when a story failed.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const here = fileURLToPath(new URL('.', import.meta.url))

if (process.platform === 'linux' && process.getuid() === 0 && !process.env.STORIES_INSIDE && spawnSync('unshare', ['-n', 'ip', 'link', 'set', 'lo', 'up']).status === 0) {
  const r = spawnSync('unshare', ['-n', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', process.execPath, ...process.argv.slice(1)], { stdio: 'inherit', env: { ...process.env, STORIES_INSIDE: '1' } })
  process.exit(r.status ?? 1)
}

const { chromium } = await import('playwright-core')
const { findCrash, runWithRepeat } = await import('./lib/repeat.mjs')
const { Results } = await import('./lib/results.mjs')
const { Story } = await import('./lib/story.mjs')
const { runsOf, variants } = await import('./lib/variants.mjs')
const worlds = await import('./lib/world.mjs')

const args = process.argv.slice(2)
const short = args.includes('--short')
const only = variants.map((v) => v.name).filter((name) => args.includes(`--variant=${name}`))
const flags = ['--short', ...only.map((name) => `--variant=${name}`)]
const wanted = args.filter((a) => !a.startsWith('-'))
const all = readdirSync(here).filter((f) => f.endsWith('.mjs') && f !== 'run.mjs').map((f) => f.slice(0, -4)).sort()
const unknown = wanted.filter((w) => !all.includes(w))
if (unknown.length || args.some((a) => a.startsWith('-') && !flags.includes(a))) {
  console.error(`usage: node stories/run.mjs [--short] [--variant=390-dark] [NAME…]\nstories: ${all.join(' ')}\nvariants: ${variants.map((v) => v.name).join(' ')}`)
  process.exit(2)
}
const stories = (await Promise.all(all.filter((n) => !wanted.length || wanted.includes(n)).map(async (name) => ({ name, world: 'demo', ...(await import(`./${name}.mjs`)).default }))))
  .sort((a, b) => a.world.localeCompare(b.world) * -1 || (a.order ?? 5) - (b.order ?? 5))
  .flatMap((s) => runsOf(s, short, only))

const shots = process.env.STORIES_DIR ?? mkdtempSync(join(tmpdir(), 'stories-shots-'))
mkdirSync(shots, { recursive: true })
const program = process.env.CHROMIUM ?? '/usr/bin/chromium'
if (!existsSync(program)) {
  console.error(`${program} is not there: install Debian's package chromium, or name a browser in CHROMIUM`)
  process.exit(2)
}
const browser = await chromium.launch({ executablePath: program, args: ['--no-sandbox', '--disable-dev-shm-usage'] })
let world
let interrupted = false
const leave = async () => { const w = world; world = undefined; await w?.stop() }
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => { interrupted = true; void leave().finally(() => process.exit(1)) })

/** An error without the colours and the endless tries that a browser's has. */
function tell(error) {
  const lines = String(error.stack ?? error).replace(/\x1b\[\d+m/g, '').split('\n').map((l) => l.slice(0, 300))
  return [...lines.slice(0, 14), ...lines.slice(14).filter((l) => l.includes('/stories/'))].join('\n    ')
}

const tail = (log) => log.trim().split('\n').slice(-15).map((t) => `      ${t}`).join('\n')

/** Runs a story once. A world in which it threw is stopped, so a second attempt gets a fresh one. */
async function attempt(s, again) {
  if (again) console.log(`      repeating ${s.name} in a fresh world, because it timed out or found a port busy`)
  if (world?.kind !== s.world || s.fresh) {
    await leave()
    const from = Date.now()
    try {
      world = await worlds[s.world]()
    } catch (error) {
      const line = `FAIL  ${s.name}: ${s.world} did not start`
      console.log(line)
      const output = `${line}\n    ${tell(error)}\n${(error.logs ?? []).map((log, i) => `    log ${i + 1}:\n${tail(log)}\n`).join('')}`
      return { outcome: 'fail', seconds: (Date.now() - from) / 1000, output, error, started: false, findings: [], logs: error.logs ?? [] }
    }
    console.log(`      ${s.world} started in ${((Date.now() - from) / 1000).toFixed(1)} s`)
  }
  const story = new Story(browser, world, again ? `${s.name}-again` : s.name, shots, s.variant)
  const from = Date.now()
  let error
  try {
    await s.run(story)
  } catch (err) {
    error = err
  }
  if (interrupted) await new Promise(() => {}) // the signal's handler ends the process, and this is no result
  const seconds = (Date.now() - from) / 1000
  const logs = world.logs.map((l) => readFileSync(l, 'utf8'))
  const crash = logs.map(findCrash).find(Boolean)
  if (crash) error ??= new Error(`a node crashed: ${crash}`)
  const outcome = error || story.findings.length > 0 ? 'fail' : story.skipped ? 'skip' : 'pass'
  const line = `${{ pass: 'ok  ', skip: 'skip', fail: 'FAIL' }[outcome]}  ${s.name}: ${s.title} (${seconds.toFixed(1)} s)`
  const notes = story.notes.map((n) => `    ${n}`)
  console.log([line, ...notes].join('\n'))
  let result = { outcome, seconds, output: story.skipped }
  if (outcome === 'fail') {
    const pictures = await story.pictures()
    const lines = [line]
    if (error) lines.push(`    at: ${story.at}\n    ${tell(error)}`)
    for (const f of story.findings) lines.push(`    found: ${f}`)
    for (const p of pictures) lines.push(`    picture: ${p}`)
    for (const [i, l] of world.logs.entries()) lines.push(`    log of ${l}:\n${tail(logs[i])}`)
    result = { outcome, seconds, output: `${[...lines, ...notes].join('\n')}\n`, error, started: true, died: world.died(), findings: [...story.findings], logs }
  }
  await story.close()
  if (error || s.fresh) await leave() // what it left behind is nobody else's
  return result
}

const began = Date.now()
const results = new Results(short ? 'gate' : 'long', process.env.MERIDIAN_RESULTS)
for (const s of stories) {
  if (short && !wanted.length && !s.gate) results.add(s.name, { outcome: 'skip', output: 'long tier: run make ui-stories-all' })
  else results.add(s.name, await runWithRepeat(({ again }) => attempt(s, again)))
}
await browser.close()
await leave()
process.stdout.write(results.ending((Date.now() - began) / 1000), () => process.exit(results.failed ? 1 : 0))
