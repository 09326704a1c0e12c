"""kubectl for deployer_test.cc. The file given as --kubeconfig holds the cluster. An object's annotation `outcome` decides how it ends."""
import json
import sys

path, arguments = sys.argv[2], " ".join(sys.argv[6:]).replace(" notin ", "~").replace("--selector ", "--selector=").split()
verb, *targets = [each for each in arguments if not each.startswith("-")]
with open(path) as file:
    cluster = json.load(file)
objects = cluster["objects"]


def is_selected(name: str) -> bool:
    kind, labels = name.partition("/")[0].lower(), objects[name]["metadata"].get("labels", {})
    selector = next((each.partition("=")[2] for each in arguments if each.startswith("--selector=")), "")
    if "~" in selector:
        key, listed = selector.split("~")
        excluded, selector = listed[1:].split(")")
        if labels.get(key) in excluded.split(","):
            return False
    for term in filter(None, selector.split(",")):
        key, _, other = term.partition("!=")
        if labels.get(key, other) == other:
            return False
    return name in targets or bool({kind, kind + "s"} & set(targets[0].lower().split(","))) and targets[1:2] in ([], [name.partition("/")[2]])


if verb == "run":
    sys.exit(json.dumps(objects["ValidatingAdmissionPolicy/holdfast"]["spec"]["validations"][0]))
items = json.load(sys.stdin)["items"] if verb == "apply" else [objects[name] for name in objects if is_selected(name)]
for item in items if verb == "delete" or "--dry-run=none" in arguments else []:
    name, outcome = f"{item['kind']}/{item['metadata']['name']}", item["metadata"].get("annotations", {}).get("outcome", "Complete")
    old = objects.pop(name, {}).get("spec", {}).get("template")
    if verb == "delete":
        continue
    if item["kind"] in ("Job", "Deployment", "StatefulSet"):
        if old != item["spec"]["template"]:
            assert not old or item["kind"] != "Job", "a Job's template is immutable"
            cluster["started"] += item["metadata"]["name"] + " "
        counts = dict.fromkeys(("replicas", "updatedReplicas", "availableReplicas"), item["spec"].get("replicas", 0))
        item["status"] = {**counts, "active": int(outcome == "Running"), "conditions": [{"type": outcome, "status": "True"}]}
    objects[name] = item
with open(path, "w") as file:
    file.write(json.dumps(cluster))
print(json.dumps({"kind": "List", "items": items}))
