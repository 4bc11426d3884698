/** Working without a mouse, from the login page on. */
import assert from 'node:assert/strict'

export default {
  title: 'by keyboard: skip link, a drain in a few keys, lists and distinct button names',
  order: 2,
  variants: true,
  async run(s) {
    await s.step('opening the login page writes nothing to the audit log', async () => {
      const logs = () =>
        Promise.all(
          ['/audit', '/audit/node'].map(async (path) =>
            (await s.put('GET', path)).body.items.filter((e) => e.refused || e.kind === 'refused'),
          ),
        )
      const before = await logs()
      const visitor = await s.visitor()
      for (const path of ['/', '/login']) {
        await visitor.goto(path)
        await s.sees(visitor.getByRole('button', { name: 'Log in' }))
      }
      assert.deepEqual(await logs(), before)
      await visitor.close()
    })
    const page = await s.login()
    const keys = page.keyboard
    const focused = (locator) => s.sees(locator.and(page.locator(':focus')))
    const controls = async () =>
      (await s.put('GET', '/controls')).body.items.map((c) => `${c.action} ${c.target}: ${c.reason}`)
    const act = async (command, reason, look) => {
      await keys.press('Control+k')
      await keys.type(`${command}\n`)
      await focused(page.getByRole('dialog').getByLabel('Reason'))
      if (look) await s.look(page, look)
      await keys.type(`${reason}\n`)
      await s.gone(page.getByRole('dialog'))
      await page.waitForURL((url) => url.search === '')
    }
    await s.step('the first Tab offers to skip the header and the sidebar', async () => {
      await s.go(page, '/health', 'Health')
      await s.sees(page.locator('input[data-filter]'))
      await keys.press('Tab')
      await focused(page.getByRole('link', { name: 'Skip to the content' }))
      await s.look(page, 'skip link')
      await keys.press('Enter')
      await keys.press('Tab')
      await focused(page.locator('main *'))
    })
    await s.step('after /, the arrow keys move between the filter and the rows, and Enter opens one', async () => {
      const row = (name) => page.getByRole('row', { name })
      await keys.press('/')
      await keys.press('ArrowDown')
      await focused(row('a (127.0.3.1)'))
      await keys.press('ArrowUp')
      await focused(page.locator('input[data-filter]'))
      await keys.insertText('east')
      await keys.press('ArrowDown')
      await focused(row('a (127.0.3.1)'))
      await keys.press('ArrowDown')
      await focused(row('a (127.0.1.1)'))
      await keys.press('Enter')
      await s.sees(page.getByRole('heading', { level: 1, name: 'a (127.0.1.1)' }))
    })
    await s.step('Ctrl-K drains a region from any page, and lifts the drain', async () => {
      await act('drain eu', 'CHG-9', 'drain')
      assert.deepEqual(await controls(), ['drain region/eu-central: CHG-9'])
      await s.sees(page.getByRole('region', { name: 'Planned work' }))
      await act('lift eu', 'done')
      assert.deepEqual(await controls(), [])
    })
    await s.step('no two buttons of a page have the same name', async () => {
      for (const [path, ready] of [
        ['/', 'Drain us-east'],
        ['/services/www.example.com', 'Drain us-east'],
        ['/health', 'a (127.0.1.1) from'],
      ]) {
        await s.go(page, path)
        await s.sees(page.getByRole('button', { name: ready }))
        const names = (await page.locator('main').ariaSnapshot()).match(/button "[^\n]*"/g)
        assert.deepEqual(
          names.filter((name, i) => names.indexOf(name) !== i),
          [],
          path,
        )
      }
    })
  },
}
