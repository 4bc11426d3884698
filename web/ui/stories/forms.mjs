import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'create, edit and delete a region, monitor, pool, endpoint, service and drill plan',
  variants: true,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const link = (name, within = page) => within.getByRole('link', { name, exact: true }).click()
    const edit = (name) => link(/^Edit /, page.getByRole('row', { name }))
    const previewed = async (what) => {
      await s.sees(f.preview.and(page.locator('[aria-busy=false]')).locator('ul, section'))
      await s.look(page, what)
    }
    await s.step('region', async () => {
      await s.go(page, '/regions', 'Regions')
      await link('New region')
      await f.fill({ Name: 'us-east' })
      await f.error('Name', /already exists/)
      await f.fill({ Name: 'iberia' })
      await f.pick('Location', 'madrid')
      await f.save('Create region')
      await s.sees(page.getByText(/Saved iberia as revision \d+/))
      assert.deepEqual((await f.stored('/regions/iberia')).place, { iata: 'MAD' })
      await edit('iberia')
      await f.fill({ Location: 'malaga' })
      await s.sees(page.getByRole('option', { name: /laga, Spain/ }))
      await s.look(page, 'city search')
      await f.pick('Location', '36.7, -4.4')
      await f.open('Region options')
      await s.field(page, 'Availability zones').pressSequentially('a, b')
      await f.fill({ Capacity: '100' })
      await s.field(page, 'Bring clients back when load is below').pressSequentially('0.05')
      await previewed('region')
      await f.save('Save changes')
      assert.deepEqual(await f.stored('/regions/iberia'), {
        name: 'iberia',
        place: { lat: 36.7, lon: -4.4 },
        azs: ['a', 'b'],
        capacity: { limit: 100, low: 0.05 },
      })
      await s.look(page, 'regions')
    })
    await s.step('monitor', async () => {
      await s.go(page, '/monitors', 'Monitors')
      await link('New monitor')
      await f.select('Type', 'HTTP')
      await f.fill({ Name: 'ready', Port: '70000' })
      await f.error('Port', /70000/)
      await f.fill({ Port: String((await f.stored('/monitors/web')).http.port) })
      await f.save('Create monitor')
      await edit('ready')
      await f.open('Timing')
      await f.open('Expected response')
      await f.fill({ Interval: '2', 'Status codes': '200-299, 301' })
      await previewed('monitor')
      await f.save('Save changes')
      assert.equal((await f.stored('/monitors/ready')).interval, '2s')
      await s.look(page, 'monitors')
    })
    await s.step('pool and endpoint', async () => {
      await s.go(page, '/pools', 'Pools')
      await link('New pool')
      await f.fill({ Name: 'store', Address: '127.0.1.1' })
      await f.pick('Region', 'iberia')
      await f.pick('Monitor', 'ready')
      await f.save('Create pool')
      await link('New server')
      await s.choose(page, s.field(page, 'Pool'), 'store')
      await f.fill({ 'Server name': 'b', Address: '127.0.2.1' })
      await f.open('Server options')
      await f.select('Availability zone', 'b')
      await previewed('endpoint')
      await f.save('Create server')
      await edit('store')
      await f.fill({ Weight: '3' }, page.getByRole('listitem', { name: 'Server 2' }))
      await f.open('Pool options')
      await previewed('pool')
      await f.save('Save changes')
      assert.deepEqual((await f.stored('/pools/store')).endpoints[1], {
        name: 'b',
        address: '127.0.2.1',
        az: 'b',
        weight: 3,
      })
      await s.look(page, 'pools')
    })
    await s.step('a service with a nested tree', async () => {
      await s.go(page, '/services', 'Services')
      await link('New service')
      await f.button('Full form').click()
      await f.fill({ Hostname: 'store.example.com' })
      await f.pick('Pool', 'store', f.group('child 1'))
      await f.pick('Pool', 'web-us', f.group('child 2'))
      await f.select('Type of steering', 'By location')
      await f.pick('Countries', 'Norway')
      await f.select('Type of child 1', 'Weighted')
      await f.pick('Pool', 'web-eu', f.group('child 1.2'))
      await f.fill({ Weight: '2' }, f.group('child 1.2'))
      await s.sees(f.group('child 1.2').getByText('66.7 %'))
      await f.select('Type of default of steering', 'Failover')
      await f.pick('Pool', 'web-ap', f.group('default of steering.2'))
      await f.save('Create service')
      assert.deepEqual((await f.stored('/services/store.example.com')).steer, {
        geo: [{ match: { countries: ['NO'] }, weighted: [{ pool: 'store' }, { pool: 'web-eu-central', weight: 2 }] }],
        default: { failover: [{ pool: 'web-us-east' }, { pool: 'web-ap-southeast' }] },
      })
    })
    await s.step('an edit previews who moves, and survives the switch to YAML and back', async () => {
      await link('Edit')
      await f.button('Move default of steering.2 up').click()
      await s.sees(f.preview.getByRole('row', { name: /United States.*us-east ap-southeast/ }))
      await s.look(page, 'tree')
      await f.view('YAML')
      const yaml = s.field(page, 'YAML or JSON')
      await yaml.fill((await yaml.inputValue()).replace('    steer:', '    answers: 999 # too many\n    steer:'))
      await s.sees(f.button('Line 4, column 14'))
      await s.look(page, 'yaml')
      await f.view('Form')
      await f.error('Servers per answer', /999/)
      await f.fill({ 'Servers per answer': '2' })
      await f.view('YAML')
      assert.match(await yaml.inputValue(), /answers: 2 # too many/)
      await f.save('Save changes')
      const { answers, steer } = await f.stored('/services/store.example.com')
      assert.deepEqual([answers, steer.default.failover[0].pool], [2, 'web-ap-southeast'])
    })
    await s.step('the service page leads to each endpoint', async () => {
      await link('Edit b (127.0.2.1)')
      await f.fill({ Address: '127.0.3.1' })
      await s.sees(f.preview.getByText(/get the new address/))
      await f.save('Save changes')
      assert.deepEqual(
        (await f.stored('/pools/store')).endpoints.map((e) => e.address),
        ['127.0.1.1', '127.0.3.1'],
      )
    })
    await s.step('drill plan', async () => {
      await s.go(page, '/new/drill-plan', 'New drill')
      await f.pick('Targets', 'region/eu')
      await f.fill({ Name: 'weekly', 'Recovery target': '90s' })
      await f.open('Pace')
      await f.select('Move clients', 'In custom steps')
      await f.open('Schedule')
      await f.button('Add blocked time').click()
      await f.fill({ 'From (UTC)': '22:00', 'Until (UTC)': '22:01' })
      await previewed('drill')
      await f.save('Save, then preflight')
      const { evacuate, ramp, blocked } = await f.stored('/drill-plans/weekly')
      assert.deepEqual(
        [evacuate, ramp.steps, blocked],
        [['region/eu-central'], [75, 50, 25, 0], [{ from: '22:00', to: '22:01' }]],
      )
      await s.sees(page.getByText(/ready to run|cannot run now/))
      await s.look(page, 'plan')
      await s.put('DELETE', '/drill-plans/weekly')
    })
    await s.step('delete', async () => {
      for (const [kind, name] of [
        ['service', 'store.example.com'],
        ['pool', 'store'],
        ['monitor', 'ready'],
        ['region', 'iberia'],
      ]) {
        await s.go(page, `/edit/${kind}/${name}`)
        const fill = (box) => box.getByLabel('Keep its pools').check()
        await s.confirm(page, 'Delete', kind === 'service' ? { type: name, fill } : {})
        assert.equal((await s.api('GET', `/${kind}s/${name}`)).status, 404)
      }
    })
  },
}
