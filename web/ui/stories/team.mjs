import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'a team with scopes publishes a checked name, and nobody loses the pager unawares',
  fresh: true,
  async run(s) {
    const scopes = ['service/*.shop.example.com', 'pool/shop-*', 'monitor/shop-*']
    const { token } = (await s.put('POST', '/tokens', { name: 'shop', role: 'editor', scopes })).body
    const page = await s.login({ token })
    const f = forms(s, page)
    const { http } = await f.stored('/monitors/web')

    await s.step('the short form names the objects within the scopes', async () => {
      await s.go(page, '/new/service')
      await f.fill({ Hostname: 'www.shop.example.com', 'URL to check': `http://shop.example.com:${http.port}/healthz` })
      await f.fill({ Address: '127.0.1.1', Region: 'us-east' }, f.group('Server 1'))
      await f.fill({ Address: '127.0.2.1', Region: 'eu-central' }, f.group('Server 2'))
      await s.sees(f.preview.getByText('monitor/shop-www'))
      await s.look(page, 'form')
      await f.save('Create service')
      await s.sees(page.getByText('2/2 up'), 90_000)
    })
    await s.step('the team can switch a setting off, but not probe faster', async () => {
      await s.go(page, '/edit/monitor/shop-www')
      await f.open('Timing')
      await f.fill({ 'Confirm failures every': '100ms' })
      await s.sees(page.getByText('has a confirm under 1s'))
      await s.look(page, 'refusal')

      await f.fill({ 'Confirm failures every': 'Off', 'Maximum failure rate': 'off' })
      await s.look(page, 'off')
      await f.save('Save changes')
      const { confirm, maxFailureRate } = await f.stored('/monitors/shop-www')
      assert.deepEqual([confirm, maxFailureRate], ['off', 'off'])
    })
    await s.step('each way to lose the last pager warns', async () => {
      await s.put('PUT', '/notifications/pager', { name: 'pager', webhook: { url: 'http://127.0.0.1:1/' } })
      const revision = (await s.put('GET', '/notifications/pager')).etag.replace(/\D/g, '')
      const admin = await s.login()
      const warns = async (box, what) => {
        await s.sees(box.getByRole('note').filter({ hasText: 'This leaves no receiver of pages' }))
        await s.look(admin, what)
        await box.getByRole('button', { name: 'Cancel' }).click()
        await s.gone(box)
      }

      await s.go(admin, '/notifications')
      await warns(await s.open(admin, 'Delete'), 'deletion')

      const edit = await s.open(admin, 'Edit')
      await s.until('the form has loaded', () => edit.locator('button[type=submit]:enabled').waitFor())
      await s.choose(admin, s.field(edit, 'Severities'), 'info')
      await edit.getByText('Edit pager').click()
      await warns(edit, 'route')

      await s.go(admin, `/changes/history/${revision}`)
      await warns(await s.open(admin, admin.getByRole('button', { name: /^Undo/ })), 'undo')
    })
  },
}
