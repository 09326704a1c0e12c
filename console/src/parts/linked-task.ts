import { useEffect } from "preact/hooks";

import { replaceRoute, type Route, useRoute } from "../state";

/** Opens the form that a link names with `does`, and removes it from the address so that a reload does not open it again. */
export function useLinkedTask<Does extends string>(tasks: readonly Does[], isReady: boolean, begin: (does: Does, route: Route) => void): void {
  const route = useRoute();
  useEffect(() => {
    const does = tasks.find((one) => one === route.get("does"));
    if (!does || !isReady) return;
    begin(does, route);
    replaceRoute(route.page, {});
  }, [route, isReady]);
}
