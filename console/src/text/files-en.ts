/** Everything that the console says about files and their links. Sizes and durations arrive formatted. */
export const files = {
  links: {
    title: "Files that leave by links",
    text: "A link works without a certificate, from any country. The log records for which party it was made, but not who used it. Treat these files as available to anybody to whom that party passes a link.",
    flow: "Flow",
    files: "Files",
    party: "Who can make links",
    lifetime: "A link lasts up to",
    label: "Links to files",
    terms: (names: string, lifetime: string) =>
      `Anybody who holds a link to ${names} can download that file, from any country. A link lasts up to ${lifetime}.`,
    cached: (time: string) => `A browser may show its cached copy for up to ${time}, even after an erasure.`,
    short: (lifetime: string) => `Links to files, up to ${lifetime} each`,
    overview: "Some files also reach anybody who holds a link, in any country.",
    matrix: "Some files also reach anybody who holds a link. They are listed under “Files that leave by links”.",
    border: "A link to a file counts as one release to the party that made it. Anybody who holds the link can use it, also abroad.",
  },

  entries: {
    downloaded: (to: string, file: string, flow: string) => `${to} downloaded the file “${file}” of one person through “${flow}”`,
    linked: (to: string, file: string, flow: string) => `${to} received a link to the file “${file}” of one person through “${flow}”`,
    withLinks: (sentence: string) => `${sentence}, with links to files`,
    file: "File",
    link: "Link lasts",
    linkText: "Anybody who held the link could download the file. The log does not record who did.",
  },

  mine: {
    unnamed: "File without a name",
    actions: { image: "Show", video: "Play", audio: "Play" },
    save: "Save",
    unplayable:
      "This file cannot be shown here. Your browser may not support its format, or the file is no longer available. You can try to save it.",
    missing: {
      title: (count: string) => `Files that your download lacks: ${count}`,
      reasons: {
        queued: "It has not been copied from the app yet.",
        failed: "It could not be copied from the app.",
        "too-large": "It is too large to be copied from the app.",
      },
      outdated: "The copy here may be outdated.",
      advice: "Try again later, or get them from the app.",
    },
    zip: "Download all (ZIP)",
    zipText:
      "The ZIP archive has your data and your files. If a file is missing or cannot be read, the archive names it in missing-files.txt. The JSON file only lists the files.",
    json: "Download without files (JSON)",
    downloaded: (what: string) => `It downloaded a file: ${what}.`,
    linked: (what: string) =>
      `It received a link to a file: ${what}. Anybody who held the link could download the file, in any country. The log does not record who did.`,
    alsoLinked: (what: string) =>
      `It received links to files: ${what}. Anybody who held a link could download its file, in any country. The log does not record who did.`,
    holders: "Anybody who holds a link",
    holdersCan: "Can download the file that the link is for, from any country, until the link expires",
    erasure: "Links to your deleted files stop working. Copies that people have already downloaded are not deleted.",
    wait: "Wait until the download has finished and check that it was saved, because deleting your data stops it. If the archive contains missing-files.txt, it is incomplete.",
  },
};
