// A new record joins the existing ones, and a mistyped address is caught before it is saved.
import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'add a TXT record beside another, and mistype an address',
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    const txt = '/zones/example.com/rrsets/slips.example.com/TXT'
    await s.step('adding keeps the old record, and one that somebody adds meanwhile', async () => {
      await s.put('PUT', txt, { ttl: 900, records: ['v=spf1 mx -all'] })
      await s.go(page, '/zones/example.com', 'example.com')
      const box = await s.open(page, 'New records')
      await s.field(box, 'Name').fill('slips')
      await s.field(box, 'Type').click()
      await page.keyboard.type('txt')
      await page.keyboard.press('Tab')
      await s.field(box, 'Records').fill('site-verification=abc')
      await s.sees(box.getByText(/already has.*v=spf1/))
      await s.put('PUT', txt, { ttl: 900, records: ['v=spf1 mx -all', 'theirs'] })
      await f.button('Save', box).click()
      await s.gone(box)
      const { ttl, records } = await f.stored(txt)
      assert.deepEqual([ttl, ...records.toSorted()], [900, '"site-verification=abc"', '"theirs"', '"v=spf1 mx -all"'])
    })
    await s.put('DELETE', txt)

    const endpoints = [{ name: 'a', address: '127.0.1.1' }]
    const address = async () => (await f.stored('/pools/slips')).endpoints[0].address
    await s.put('PUT', '/pools/slips', { name: 'slips', region: 'us-east', monitor: 'web', endpoints })
    await s.put('PUT', '/services/slips.example.com', { name: 'slips.example.com', steer: { pool: 'slips' } })
    await s.step('a mistyped address stops the save', async () => {
      await s.until('the service works', async () => assert.equal((await f.stored('/health?pool=slips')).counts.up, 1))
      await s.go(page, '/edit/pool/slips')
      await f.fill({ Address: '127.0.11.1' })
      await f.button('Save changes').click()
      await s.sees(page.getByRole('alert').getByText(/127\.0\.11\.1:8000.*refused/))
      await s.look(page, 'a failed trial')
      assert.equal(await address(), '127.0.1.1')
    })
    await s.step('it can be saved anyway', async () => {
      await f.button('Send clients there anyway').click()
      await s.sees(page.getByText(/Saved slips/))
      assert.equal(await address(), '127.0.11.1')
    })
    await s.put('DELETE', '/services/slips.example.com')
    await s.put('DELETE', '/pools/slips')
  },
}
