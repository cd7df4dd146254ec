/** A program whose methods never end, each in another way. */
function spin() {
  for (;;);
}

const pages = {
  name: 'pages',
  version: 1,
  methods: {
    spin,
    read(tx) {
      for (;;) tx.put('half done', tx.get('key') ?? '')
    },
    async promise() {
      spin()
    },
    allocate() {
      for (const all = []; ;) all.push({ at: all.length })
    },
    quick: () => 'done',
  },
  queries: { search: spin },
}

// oxlint-disable-next-line import/no-default-export
export default [pages]
