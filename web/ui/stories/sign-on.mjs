/** A link survives single sign-on. The provider is played by a redirect to where the callback ends. */
export default {
  title: 'single sign-on returns to the link that asked for it',
  async run(s) {
    const page = await s.login()
    await page.route('**/auth/methods', (route) => route.fulfill({ json: { password: false, oidc: true } }))
    await page.route('**/auth/oidc/login', (route) => route.fulfill({ status: 302, headers: { location: '/' } }))

    const signOn = async (next, want, heading) => {
      await page.goto(`/login?next=${encodeURIComponent(next)}`)
      await page.getByRole('link', { name: 'Log in with single sign-on' }).click()
      await s.sees(page.getByRole('heading', { level: 1, name: heading }))
      await page.waitForURL(want)
    }

    await s.step('the link is followed once', async () => {
      await signOn('/services?q=www', '/services?q=www', 'Services')
      await s.go(page, '/', 'Overview')
    })
    await s.step('only a path is followed', async () => {
      const { host } = new URL(s.addr)
      for (const start of ['http://', '//', '/\\', '/\t/']) await signOn(`${start}${host}/services`, '/', 'Overview')
    })
  },
}
