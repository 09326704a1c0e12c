import type { ComponentChildren, ComponentType, VNode } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef } from "preact/hooks";

import { Badge } from "./pages/findings/badge";
import { useAwaiting } from "./pages/findings/store";
import { TroublePanel } from "./parts/states";
import { goHome, pagesOf } from "./roles";
import { useSession } from "./session/session";
import { linkTo, type Page, setLanguage, setTheme, THEMES, useLog, useRoute, useTheme, useWords } from "./state";
import { type Language, LANGUAGES } from "./text/catalogue";

function Settings(): VNode {
  const { t, language } = useWords();
  const theme = useTheme();
  return (
    <div class="settings">
      <select aria-label={t.language} value={language} onChange={(event) => setLanguage(event.currentTarget.value as Language)}>
        {Object.entries(LANGUAGES).map(([code, name]) => <option key={code} value={code} lang={code}>{name}</option>)}
      </select>
      <select aria-label={t.theme} value={theme} onChange={(event) => setTheme(THEMES[event.currentTarget.selectedIndex] ?? "auto")}>
        {THEMES.map((one) => <option key={one} value={one}>{t.themes[one]}</option>)}
      </select>
    </div>
  );
}

/** One glance from every page: is the evidence signed, and how much is there. */
function Status(): VNode | null {
  const { t, number } = useWords();
  const log = useLog();
  if (log.phase === "opening") return null;
  const trouble = log.phase === "failed" ? log.trouble : log.opened.trouble;
  if (trouble && trouble.code !== "unreachable") return <a class="status bad" href={linkTo("front")}>{t.status.trouble}</a>;
  if (log.phase === "failed" || log.offlineSince) return <span class="status off">{t.status.offline}</span>;
  return <a class="status good" href={linkTo("evidence")}><span class="long">{t.status.checked}</span><span class="short">{t.status.short}</span><span class="wide-only">, {t.status.entries(number(log.opened.size))}</span></a>;
}

/** A page that fails while it is drawn would leave its pieces on every later one. */
function Guarded({ children }: { children: ComponentChildren }): VNode {
  const { t } = useWords(), { page } = useRoute();
  const [error] = useErrorBoundary((thrown: unknown) => reportError(thrown)) as [unknown, unknown];
  if (!error) return <>{children}</>;
  return (
    <section class="panel bad" role="alert">
      <h1>{t.broken[0]}</h1>
      <p>{t.broken[1]}</p>
      {error instanceof Error && page !== "my-data" && <p class="soft small" lang="en">{error.message}</p>}
      <button type="button" onClick={() => location.reload()}>{t.load}</button>
    </section>
  );
}

interface Properties {
  pages: Partial<Record<Page, ComponentType>>;
  /** At the right of the bar, above each page, and at its foot. */
  corner: ComponentChildren;
  notice?: ComponentChildren;
  foot: ComponentChildren;
  /** There is no log yet: one page alone. */
  isClosed?: boolean;
}

/** What every page stands in. */
export function App({ pages, corner, notice, foot, isClosed }: Properties): VNode {
  const words = useWords();
  const { t } = words;
  const theme = useTheme();
  const log = useLog();
  const { page } = useRoute();
  const session = useSession();
  const who = "who" in session ? session.who.party || session.who.subject : "";
  const main = useRef<HTMLElement>(null);
  const shown = useRef(page), toSign = useAwaiting().length;
  useEffect(() => {
    document.documentElement.lang = words.language;
    document.documentElement.dataset["theme"] = theme;
    document.title = `${toSign ? `(${toSign}) ` : ""}${t.pages[page]} · Holdfast`;
  }, [words, theme, page, toSign]);
  // An effect that runs after the paint would take the focus from a field in which somebody already types.
  useLayoutEffect(() => {
    if (shown.current === page) return;
    shown.current = page;
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true }); // so that a screen reader goes on at the new page
  }, [page]);
  // An address without a page leads to where one begins.
  useEffect(() => void (who && !location.hash && goHome()), [who]);
  const hasWorkloads = log.phase === "open" && Boolean(log.adoptions[0]?.plan.workloads.length);
  const mayDelegate = log.phase === "open" && "who" in session && log.adoptions[0]?.plan.parties.some(({ name, delegable }) => name === session.who.party && delegable.length > 0);
  const Shown = pages[page] ?? pages.front!;
  // The same one is not drawn again for what changes in the frame alone.
  const content = useMemo(() => <Guarded key={page}><Shown /></Guarded>, [Shown, page]);
  return (
    <>
      <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); main.current?.focus(); }}>{t.skip}</a>
      <header>
        <div class="bar">
          <a class="brand" href={linkTo("front")}>Holdfast</a>
          {!isClosed && <nav aria-label={t.nav}>
            {pagesOf(session, page).filter((one) => pages[one] && (one !== "workloads" || hasWorkloads)).map((one) => <a key={one} href={linkTo(one)} aria-current={one === page ? "page" : undefined}>{t.pages[one]}<Badge page={one} /></a>)}
            {mayDelegate && <a href={linkTo("staff")} aria-current={page === "staff" ? "page" : undefined}>{t.pages.staff}</a>}
            {page === "my-data" && <a href={linkTo("front")}>{t.openPages}</a>}
          </nav>}
          {!isClosed && page !== "my-data" && <Status />}
          {corner}
        </div>
      </header>
      <main id="main" ref={main} tabIndex={-1} class={`page-${page}`}>
        {log.phase === "open" && log.opened.trouble && <TroublePanel trouble={log.opened.trouble} />}
        {log.phase === "open" && log.offlineSince && <p class="panel off" role="status">{t.offline(words.moment(log.offlineSince))}</p>}
        {notice}
        {content}
      </main>
      <footer>
        <div>
          <p>{foot}</p>
          <Settings />
        </div>
      </footer>
    </>
  );
}
