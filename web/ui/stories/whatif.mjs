/** Every way to name a client in What-if, and a query that the node rejects. */
import assert from 'node:assert/strict'

export default {
  title: 'what-if by map, city, country, address and AS number',
  order: 2,
  variants: true,
  async run(s) {
    const page = await s.login()
    const client = s.field(page, 'Client')
    const answer = (who) =>
      page.locator('section').filter({ has: page.getByRole('heading', { name: new RegExp(`^Answer for ${who}:`) }) })
    const ask = async (text) => {
      await client.fill(text)
      await client.press('Enter')
    }
    await s.step('the shares on the overview add up to 100 %', async () => {
      await s.go(page, '/', 'Overview')
      for (const cells of [page.locator('.legend .num'), page.getByRole('table', { name: 'Regions' })]) {
        await s.until('the reported loads are shown', async () => {
          const shares = [...(await cells.allInnerTexts()).join(' ').matchAll(/\d \(([\d.]+) %\)/g)]
          assert.equal(
            shares.reduce((sum, [, share]) => sum + Math.round(share * 10), 0),
            1000,
          )
        })
      }
    })
    await s.step('a click on the map opens What-if at that place', async () => {
      await page.locator('path[data-country="BR"]').click()
      await s.sees(answer('.+, Brazil').getByText('127.0.1.1'))
      await s.look(page, 'from the map')
    })
    await s.step('a city, a country, an address and an AS number each get an answer', async () => {
      for (const [text, who, address] of [
        ['lagos', 'Lagos, Nigeria', '127.0.2.1'],
        ['Japan', 'Japan', '127.0.3.1'],
        ['91.10.0.1', '91.10.0.1', '127.0.2.1'],
        ['as 3320', 'AS3320', '127.0.'],
      ]) {
        await ask(text)
        await s.sees(answer(who).getByText(address))
      }
    })
    await s.step('it warns when real clients in a city get the answer for their country', async () => {
      await ask('Cape Town')
      await s.sees(page.getByRole('note').filter({ hasText: 'get the answer for South Africa: 127.0.3.1' }))
      await s.look(page, 'city')
    })
    await s.step('suggestions work by click and by keyboard', async () => {
      await client.fill('sao pa')
      const city = page.getByRole('option', { name: 'São Paulo, Brazil' })
      await s.sees(city)
      await s.look(page, 'suggestions')
      await city.click()
      await s.sees(answer('São Paulo, Brazil'))
      await client.fill('austr')
      await s.sees(page.getByRole('option', { name: 'Austria', exact: true }))
      for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await client.press(key)
      await s.sees(answer('Austria'))
    })
    await s.step('a rejected query leaves no old answer', async () => {
      for (const text of ['999.1.1.1', 'Nowhereville']) {
        await ask('Japan')
        await s.sees(answer('Japan').getByText('127.0.3.1'))
        await ask(text)
        await s.sees(page.getByRole('alert').filter({ hasText: text }))
        assert.deepEqual(await page.getByRole('heading', { level: 2 }).allInnerTexts(), ['Query'])
      }
      await s.look(page, 'rejected')
    })
  },
}
