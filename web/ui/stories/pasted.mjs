import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'pasted input works like clean input, or the error names the cause',
  fresh: true,
  order: 20,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    await s.step('an address with a port and an unknown city are explained', async () => {
      await s.go(page, '/new/pool')
      await f.fill({ Name: 'pasted', Address: '127.0.1.1:8000' })
      await f.error('Address', /is not an IP address/)
      await s.go(page, '/new/region')
      await f.fill({ Name: 'pasted' })
      await f.pick('Location', 'Nowhereville')
      await f.error('Location', /No location matches "Nowhereville"/)
    })
    await s.step('a hostname may have capitals, umlauts and a final dot, but no space', async () => {
      await s.go(page, '/new/service')
      await f.button('Full form').click()
      await f.pick('Pool', 'web-us', f.group('child 1'))
      await f.pick('Pool', 'web-eu', f.group('child 2'))
      await f.fill({ Hostname: 'my shop.example.com' })
      await f.error('Hostname', /no spaces/)
      await f.fill({ Hostname: ' Bücher.Example.com. ', TTL: '1,5 Min' })
      await f.save('Create service')
      await page.waitForURL('**/services/xn--bcher-kva.example.com')
      assert.equal((await f.stored('/services/xn--bcher-kva.example.com')).ttl, 90)
    })
    await s.step('What-if and Ctrl-K take a URL', async () => {
      await s.go(page, '/what-if')
      await f.fill({ Name: 'https://Bücher.example.com/cart', Client: '[::1]:53' })
      await page.keyboard.press('Enter')
      await s.sees(page.getByRole('heading', { name: /^Answer for ::1: \S+cher\S*\.example\.com/ }))
      await page.keyboard.press('Control+k')
      await page.keyboard.insertText('https://Bücher.example.com./cart')
      await s.sees(page.getByRole('dialog').getByRole('option', { name: /xn--bcher-kva/ }))
    })
  },
}
