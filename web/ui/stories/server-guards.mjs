import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'edits of servers respect owners, roles and review rules, and cope with hostnames and long lists',
  fresh: true,
  variants: true,
  order: 22,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const box = page.getByRole('dialog')
    const fleet = Array.from({ length: 200 }, (_, i) => ({ name: `i-${i}`, address: `127.0.8.${i + 1}` }))
    const hosts = ['a', 'b'].map((name) => ({ name, hostname: `${name}.example.com` }))
    await s.put('PUT', '/config?merge=true', {
      pools: [
        { name: 'fleet', region: 'us-east', owner: 'terraform', endpoints: fleet },
        ...['one', 'two'].map((name) => ({ name, region: 'us-east', endpoints: hosts })),
      ],
      services: ['fleet', 'one', 'two'].map((pool) => ({
        name: `${pool}.example.com`,
        steer: { weighted: [{ pool }] },
      })),
    })

    await s.step('one of 200 unmonitored servers is removed against its owner', async () => {
      await s.go(page, '/services/fleet.example.com')
      await s.sees(page.getByRole('table', { name: 'Servers' }).getByText('not monitored'))
      await s.look(page, 'fleet')
      await page.getByLabel('Name, address, region').fill('127.0.8.177')
      await s.open(page, 'Remove 127.0.8.177')
      await s.sees(box.getByText('managed by terraform'))
      await s.look(page, 'owner')
      await box.getByLabel('Force this change').check()
      await f.button('Remove server').click()
      await s.gone(box)
      assert.equal((await f.stored('/pools/fleet')).endpoints.length, 199)
    })
    await s.step('a new IPv4 address keeps the IPv6 one', async () => {
      await s.put('PUT', '/pools/two/endpoints/dual', { name: 'dual', addresses: ['127.0.7.1', '::1'] })
      await s.go(page, '/services/two.example.com')
      await s.open(page, 'Replace 127.0.7.1, ::1')
      const field = s.field(box, 'New address')
      await field.fill((await field.inputValue()).replace('7.1', '7.2'))
      await f.button('Replace server').click()
      await s.gone(box)
      assert.deepEqual((await f.stored('/pools/two/endpoints/dual')).addresses.sort(), ['127.0.7.2', '::1'])
    })
    await s.step('a tree without a place for a new region says what to edit', async () => {
      await s.go(page, '/services/one.example.com')
      await s.open(page, 'Add server')
      await f.fill({ Address: '127.0.2.1', Region: 'eu-central' })
      await s.sees(box.getByText('needs a weight'))
      await s.look(page, 'refusal')
      await f.button('Cancel').click()
    })
    await s.step('a hostname is drained in each pool', async () => {
      await s.confirm(page, page.getByRole('button', { name: /^Drain server a / }), { reason: 'move' })
      const [drain, ...others] = (await f.stored('/controls')).items
      assert.deepEqual([drain.target, drain.covers.count, others], ['address/a.example.com', 2, []])

      await s.confirm(page, 'Undrain')
      await s.until('it is lifted', async () => assert.deepEqual((await f.stored('/controls')).items, []))
    })
    await s.step('the forms take removeAfter and secret headers', async () => {
      await s.go(page, '/edit/pool/web-us-east?endpoint=' + (await f.stored('/pools/web-us-east')).endpoints[0].name)
      await f.open('Server options')
      await f.fill({ 'Remove when down for': '10 min' })
      await f.save('Save changes')
      assert.match((await f.stored('/pools/web-us-east')).endpoints[0].removeAfter, /^10m/)

      await s.put('PUT', '/secrets/probe-key', { value: 'for-the-story' })
      await s.go(page, '/edit/monitor/web')
      await f.open('Request')
      await f.fill({ 'Secret headers': 'X-Key' })
      await f.pick('Secret for X-Key', 'probe-key')
      await s.look(page, 'secret headers')
      await f.save('Save changes')
      assert.deepEqual((await f.stored('/monitors/web')).http.secretHeaders, { 'X-Key': { secret: 'probe-key' } })
    })
    await s.step('the audit page says where a shortened log begins', async () => {
      const json = { ...(await f.stored('/audit')), beginsAt: '2026-01-02T03:04:05Z' } // filling the log takes too long
      await page.route('**/api/v1/audit?*', (route) => route.fulfill({ json }))
      await s.go(page, '/changes/audit')
      await s.sees(page.getByText(/The log begins at .*2026/))
      await s.look(page, 'audit')
    })
    await s.step('a viewer is told why nothing can be changed', async () => {
      const password = 'a-password-for-the-story'
      await s.put('POST', '/users', { name: 'reader', password, role: 'viewer' })
      const other = await s.login({ user: 'reader', password })
      await s.go(other, '/services/one.example.com')
      for (const name of ['Add server', 'Replace b.example.com', 'Remove b.example.com', 'Delete'])
        await s.refused(other, f.button(name, other), /editor role/)
      await s.look(other, 'viewer')
    })
    await s.step('a review rule makes a draft', async () => {
      await s.put('POST', '/tokens', { name: 'reviewer', role: 'editor' })
      await s.put('PUT', '/review-rules/four-eyes', { name: 'four-eyes', kinds: ['pool'] })
      await s.go(page, '/services/one.example.com')
      await s.open(page, 'Replace b.example.com')
      await f.fill({ 'New address': 'c.example.com' })
      await s.sees(f.button('Create draft'))
      await s.look(page, 'review')
      await f.button('Create draft').click()
      await page.waitForURL('**/changes/drafts/*')
    })
  },
}
