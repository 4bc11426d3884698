import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

// No pool uses these monitors, so nothing is probed.
const monitors = [
  ['https', 'HTTPS'],
  ['http', 'HTTP'],
  ['tcp', 'TCP', { Port: '25' }],
  ['tls', 'TLS'],
  ['icmp', 'Ping (ICMP)'],
  ['dns', 'DNS', { 'Query name': 'example.com' }],
  ['grpc', 'gRPC', { Port: '50051' }],
  ['udp', 'UDP', { Port: '7', 'Text to send': 'ping', 'Reply contains': 'ping' }],
  ['postgres', 'PostgreSQL', { User: 'probe' }],
  ['mysql', 'MySQL', { User: 'probe' }],
  ['redis', 'Redis'],
  ['cassandra', 'Cassandra or ScyllaDB'],
  ['mongodb', 'MongoDB'],
  ['exec', 'Command', { Command: 'check' }],
  ['signal', 'External signal', { 'Signal name': 'slo' }],
]

export default {
  title: 'forms keep unsaved work, never overwrite, and respect roles and review rules',
  gate: true,
  fresh: true,
  order: 20,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const path = '/pools/web-us-east'
    const pool = await f.stored(path)
    const first = page.getByRole('listitem', { name: 'Server 1' })
    await s.go(page, '/monitors', 'Monitors')
    for (const [kind, label, values] of monitors) {
      await s.step(`a ${label} monitor needs only its required fields`, async () => {
        await page.getByRole('link', { name: 'New monitor' }).click()
        await f.select('Type', label)
        await f.fill({ Name: `new-${kind}`, ...values })
        await f.save('Create monitor')
        assert.ok(kind in (await f.stored(`/monitors/new-${kind}`)))
      })
    }
    await s.step('a tree takes latency, a template, a last resort and a new pool; only Ctrl-Enter saves', async () => {
      await s.put('PUT', '/templates/europe', { name: 'europe', steer: { pool: 'web-eu-central' } })
      await s.go(page, '/new/service')
      await f.button('Full form').click()
      await f.fill({ Hostname: 'fast.example.com', TTL: '30' })
      await f.select('Type of steering', 'Lowest latency')
      await f.select('Type of child 1', 'Template')
      await f.pick('Template', 'europe')
      await f.pick('Pool', 'web-us', f.group('child 2'))
      await f.open('Service options')
      await f.select('Last resort', 'Use a separate pool or branch')
      await s.choose(page, s.field(f.group('last resort of the service'), 'Pool'), 'New pool…')
      await f.fill({ 'Minimum TTL': '10', Address: '127.0.3.1' })
      await page.keyboard.press('Enter')
      await s.sees(f.preview.getByText('pool/fast-1'))
      await s.look(page, 'last resort')
      assert.equal((await s.api('GET', '/pools/fast-1')).status, 404)
      await page.keyboard.press('Control+Enter')
      await s.sees(page.getByText(/Saved fast.example.com/))
      assert.deepEqual(await f.stored('/services/fast.example.com'), {
        name: 'fast.example.com',
        ttl: { max: 30, min: 10 },
        lastResort: { pool: 'fast-1' },
        steer: { latency: [{ template: 'europe' }, { pool: 'web-us-east' }] },
      })
    })
    await s.step('unsaved work survives a reload, a removal and Cancel', async () => {
      await s.go(page, '/edit/pool/web-us-east')
      await f.fill({ Weight: '7' }, first)
      await page.reload()
      await s.sees(page.getByText('Your unsaved changes were restored.'))
      await f.button('Remove server 1').click()
      await f.button('Undo').click()
      await f.button('Keep editing', await s.open(page, 'Cancel')).click()
      assert.equal(await s.field(first, 'Weight').inputValue(), '7')
    })
    await s.step('YAML of the wrong shape does not break a form', async () => {
      for (const [kind, text] of [
        ['service', '{name: 1, steer: {geo: [null, 2]}}\n'],
        ['drill-plan', 'name: x\nsteps: [null, {parallel: 3}]'],
      ]) {
        await s.go(page, `/new/${kind}`)
        if (kind === 'service') await f.button('Full form').click()
        await f.view('YAML')
        await f.fill({ 'YAML or JSON': text })
        await f.view('Form')
        await f.button('Undo').click()
      }
      await s.go(page, '/edit/pool/web-us-east')
    })
    /** Lets another user's write arrive just before the form's. */
    const overtake = (where, body, request = where) => {
      let writes = 0
      return page.route(`**/api/v1${request}`, async (route) => {
        if (route.request().method() !== 'GET' && writes++ === 0) await s.put('PUT', where, body)
        await route.continue()
      })
    }
    await s.step('a concurrent edit is merged, not overwritten', async () => {
      const theirs = { ...pool.endpoints[0], labels: { rack: '4' } }
      await overtake(path, { ...pool, endpoints: pool.endpoints.with(0, theirs) })
      const [response] = await Promise.all([
        page.waitForResponse((r) => r.request().method() === 'PUT'),
        f.button('Save changes').click(),
      ])
      assert.equal(response.status(), 412)
      await s.refused(page, f.button('Save as draft'), /latest version/)
      assert.deepEqual((await f.stored(path)).endpoints[0], theirs)
      await s.look(page, 'conflict')
      await page.unrouteAll({ behavior: 'wait' })
      await f.button('Load latest and keep my changes').click()
      await f.fill({ Reason: 'São Paulo’s turn' })
      await f.save('Save changes')
      assert.deepEqual((await f.stored(path)).endpoints[0], { ...theirs, weight: 7 })
    })
    await s.step('the history names the edited object', async () => {
      const { object, reason } = (await f.stored('/revisions')).items[0]
      assert.deepEqual([object, reason], ['pool/web-us-east', 'São Paulo’s turn'])
    })
    await s.step('New creates nothing if someone just took the name', async () => {
      await s.go(page, '/new/pool')
      await f.fill({ Name: 'race', Address: '127.0.2.1' })
      await f.pick('Region', 'Tokyo')
      await overtake('/pools/race', { ...pool, name: 'race' }, '/changes')
      await f.button('Create pool').click()
      await f.error('Name', /already exists/, page.getByRole('region', { name: 'Pool', exact: true }))
      assert.equal((await f.stored('/pools/race')).region, 'us-east')
      assert.equal((await s.api('GET', '/regions/tokyo')).status, 404)
    })
    await s.step('a missing role or scope disables saving and says why', async () => {
      const password = 'a-password-for-the-story'
      for (const [name, access, why] of [
        ['reader', { role: 'viewer' }, /editor role/],
        ['scoped', { role: 'editor', scopes: ['pool/race'] }, /scope/],
      ]) {
        await s.put('POST', '/users', { name, password, ...access })
        const other = await s.login({ user: name, password })
        await s.go(other, '/edit/pool/web-us-east')
        await s.field(other, 'Weight').first().fill('9')
        await s.refused(other, f.button('Save changes', other), why)
        await s.look(other, name)
        await other.close()
      }
    })
    await s.step('under a review rule the form still previews, and saves a draft', async () => {
      await s.put('PUT', '/review-rules/four-eyes', { name: 'four-eyes', kinds: ['service'] })
      await s.go(page, '/edit/service/www.example.com')
      await f.select('Type of steering', 'Failover')
      await s.sees(f.preview.getByText(/of all clients/))
      await s.look(page, 'review')
      await f.save('Create draft')
      await s.sees(page.getByRole('heading', { level: 1, name: 'Edit service www.example.com' }))
      assert.match(page.url(), /\/changes\/drafts\//)
      assert.ok((await f.stored('/services/www.example.com')).steer.nearest)
    })
  },
}
