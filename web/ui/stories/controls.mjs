/** An incident: drain gradually or later, limit and force, and the safety rules that guard all of it. */
import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'gradual and scheduled drains, share, force, and safety rules',
  fresh: true,
  variants: true,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const controls = async () => (await s.put('GET', '/controls')).body.items
    const submit = (box) => box.locator('button[type=submit]')
    const begin = async (target) => {
      const box = await s.open(page, 'New drain')
      await page.keyboard.insertText(target) // as if pasted
      await s.sees(page.locator('[data-combobox-selected]:visible').getByText(target))
      await page.keyboard.press('Enter')
      await s.sees(box.getByLabel('Action'))
      return box
    }
    const finish = async (box) => {
      await box.getByLabel('Reason').fill('INC-7')
      await submit(box).click()
      await s.gone(box)
      return (await controls()).at(-1)
    }
    const lift = async (fill) => {
      await s.confirm(
        page,
        page.getByRole('table', { name: 'Drains' }).getByRole('button', { name: /^(Undrain|Lift)/ }),
        {
          fill,
        },
      )
      await s.sees(page.getByText('Nothing is drained'))
    }
    await s.step('a reason and Enter drain, and the drain does not lift itself', async () => {
      await s.go(page, '/health/web-eu-central/a', 'a (127.0.2.1)')
      const box = await s.open(page, 'Drain')
      await s.sees(box.getByText(/% of all clients/))
      await s.look(page, 'plain drain')
      await page.keyboard.type('INC-7\n')
      await s.gone(box)
      const [drain] = await controls()
      assert.deepEqual(
        [drain.action, drain.reason, drain.expiresAt, drain.ramp],
        ['drain', 'INC-7', undefined, undefined],
      )
    })
    await s.step('clients return gradually', async () => {
      await s.go(page, '/controls', 'Drains')
      await s.confirm(
        page,
        page.getByRole('table', { name: 'Drains' }).getByRole('button', { name: /^(Undrain|Lift)/ }),
        {
          async fill(box) {
            await f.select('Return clients', 'Gradually', box)
            await s.look(page, 'gradual lift')
          },
        },
      )
      const [returning] = await controls()
      assert.equal(returning.phase, 'returning')
      await s.put('DELETE', `/controls/${returning.id}`)
      await s.sees(page.getByText('Nothing is drained'))
      await s.look(page, 'no controls')
    })
    await s.step("a pool's form drains the pool and its stored endpoints", async () => {
      await s.go(page, '/edit/pool/web-us-east')
      await s.sees(page.getByRole('button', { name: 'Drain', exact: true }))
      await page.getByRole('button', { name: 'Add server' }).click()
      const buttons = page.getByRole('listitem', { name: /^Server/ }).getByRole('button', { name: /^Drain/ })
      assert.equal(await buttons.count(), (await f.stored('/pools/web-us-east')).endpoints.length)
      await s.look(page, 'pool form')
      await page.getByRole('button', { name: 'Undo' }).click()
      assert.equal((await finish(await s.open(page, buttons.first()))).target, 'address/127.0.1.1')
      await s.go(page, '/controls', 'Drains')
      await lift()
    })
    await s.step("a drained region's pool and endpoints offer to lift that drain", async () => {
      await s.go(page, '/edit/region/us-east')
      const { id } = await finish(await s.open(page, 'Drain'))
      await s.go(page, `/controls/${id}`)
      await s.sees(page.getByText(/still answers DNS queries there, on node ns1/))
      await s.go(page, '/edit/pool/web-us-east')
      await s.sees(page.getByRole('button', { name: 'Undrain', exact: true }))
      await s.sees(page.getByRole('listitem', { name: 'Server 1' }).getByRole('button', { name: /^Undrain/ }))
      await s.go(page, '/controls', 'Drains')
      await lift()
    })
    await s.step('a gradual drain that pauses', async () => {
      const box = await begin('region/eu-central')
      await f.select('Move clients', 'In steps', box)
      await f.fill({ 'Time between steps': '10' }, box)
      await f.error('Time between steps', /a number and a unit/, box)
      await f.fill({ 'Time between steps': '10 min', 'Pause when': 'down:region/us-east' }, box)
      await page.keyboard.press('Enter')
      await box.getByLabel('Reason').click()
      await s.look(page, 'gradual drain')
      const { ramp } = await finish(box)
      assert.deepEqual([ramp.steps, ramp.every, ramp.pauseWhen], [[75, 50, 25, 0], '10m0s', ['down:region/us-east']])
      await s.sees(page.getByRole('link', { name: 'eu-central', exact: true }))
      await s.look(page, 'list')
      await lift()
    })
    await s.step('a drain at a set time, for two hours', async () => {
      const box = await begin('pool/web-us-east')
      const start = new Date(Date.now() + 86_400_000).toISOString().slice(0, 16)
      await f.select('Start', 'At a time', box)
      await f.fill({ 'Start time (UTC)': start }, box)
      await f.select('End automatically', 'After 2 h', box)
      await s.look(page, 'scheduled drain')
      const { phase, startsAt, expiresAt } = await finish(box)
      assert.equal(phase, 'planned')
      assert.ok(Math.abs(Date.parse(startsAt) - Date.parse(`${start}Z`)) < 600_000, `${startsAt} is not ${start} UTC`) // the browser is an hour ahead of UTC
      assert.equal(Date.parse(expiresAt) - Date.parse(startsAt), 7_200_000)
      await lift()
    })
    await s.step('a share and a forced state', async () => {
      let box = await begin('region/us-east')
      await f.select('Action', 'Limit share', box)
      await f.fill({ 'Percent to keep': '20' }, box)
      await s.sees(box.getByText('Limit the traffic to us-east?'))
      await s.look(page, 'share')
      assert.equal((await finish(box)).kept, 20)
      await lift()
      box = await begin('service/www.example.com')
      await f.select('Action', 'Force up', box)
      assert.equal((await finish(box)).action, 'force-up')
      await lift()
    })
    await s.step('a new safety rule', async () => {
      await s.go(page, '/safety-rules', 'Safety rules')
      await page.getByRole('link', { name: 'New safety rule' }).click()
      await f.fill({ Name: 'keep-three', 'Regions to keep': '3', 'Switch that must be on': 'change-window' })
      await f.button('Add a freeze').click()
      await f.fill({ From: '2099-01-01T00:00:00Z', To: '2099-01-02T00:00:00Z' })
      await s.sees(f.preview.getByText('safety-rule/keep-three'))
      await s.look(page, 'rule form')
      await f.save('Create safety rule')
      assert.deepEqual(await f.stored('/safety-rules/keep-three'), {
        name: 'keep-three',
        atLeast: { regions: 3 },
        gate: 'change-window',
        freeze: [{ from: '2099-01-01T00:00:00Z', to: '2099-01-02T00:00:00Z' }],
      })
      await s.confirm(page, page.getByRole('button', { name: 'Turn on' }), { reason: 'CHG-8' })
      await s.sees(page.getByRole('button', { name: 'Turn off' }))
      await s.sees(page.getByRole('table', { name: 'Safety rules' }).getByRole('listitem'))
      await s.look(page, 'rules')
    })
    await s.step('the rule refuses a drain, until an admin overrides it', async () => {
      await s.go(page, '/controls', 'Drains')
      const box = await begin('region/us-east')
      await box.getByLabel('Reason').fill('INC-7')
      await s.sees(box.getByRole('alert').getByText(/requires 3 undrained regions/))
      await s.until('it cannot be confirmed', async () => assert.equal(await submit(box).isEnabled(), false))
      await s.look(page, 'refused')
      await box.getByLabel('Override the safety rule keep-three').check()
      assert.deepEqual((await finish(box)).override, ['keep-three'])
      await lift()
    })
    await s.step('the rule is deleted', async () => {
      await s.go(page, '/edit/safety-rule/keep-three', 'Edit safety rule keep-three')
      await s.confirm(page, 'Delete')
      await s.sees(page.getByRole('table', { name: 'Safety rules' }).getByText('keep-names'))
      await s.gone(page.getByRole('table', { name: 'Safety rules' }).getByText('keep-three'))
    })
    await s.step('a drain onto a dead standby is refused, until it is forced', async () => {
      await s.put('PUT', '/monitors/closed', { name: 'closed', tcp: { port: 9 }, interval: '1s' })
      await s.put('PUT', '/pools/dead', {
        name: 'dead',
        monitor: 'closed',
        endpoints: [{ name: 'a', address: '127.0.9.9' }],
      })
      await s.put('PUT', '/services/lone.example.com', {
        name: 'lone.example.com',
        steer: { failover: [{ pool: 'web-us-east' }, { pool: 'dead' }] },
      })
      await s.go(page, '/controls', 'Drains')
      const box = await begin('region/us-east')
      await box.getByLabel('Reason').fill('INC-7')
      await s.sees(box.getByRole('alert').getByText(/from working servers to none that work/))
      await s.until('it cannot be confirmed', async () => assert.equal(await submit(box).isEnabled(), false))
      await box.getByLabel('Force it, although clients may fail').check()
      assert.equal((await finish(box)).target, 'region/us-east')
      await lift()
    })
  },
}
