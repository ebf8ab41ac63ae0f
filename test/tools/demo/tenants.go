package main

// This file holds the demo steps about Tenants and the AffinityClasses that they may use.

// dc3NotAllowed is the message for a class that the tenant may not use.
const dc3NotAllowed = `AffinityClass "dc3" (spec.values.affinityClass) is not allowed`

// outsideAllowed is the message for a Pod that could be scheduled outside the tenant's classes.
const outsideAllowed = `namespace tenant-acme allows only dc1 and dc2`

func tenantStep() step {
	return step{"The admin gives a tenant two classes and a default", []action{
		change("The tenant chart creates the tenant's namespace. Here it also creates the Tenant object in the parent's namespace, which a platform would normally do. The tenant may use dc1 and dc2, and its default is dc1.",
			"helm install acme "+tenantChart+" -n tenant-root \\\n  -f values/acme.yaml", shows("STATUS: deployed")),
		change("This child tenant lists no classes.",
			"helm install lab "+tenantChart+" -n tenant-acme \\\n  --set tenant.create=true", shows("STATUS: deployed")),
		observe("It inherits its parent's classes, and its charts receive them as values.",
			`kubectl get secret cozystack-values -n tenant-acme-lab \
  -o jsonpath='{.data.values\.yaml}' | base64 -d`,
			shows("- dc1", "- dc2", "defaultAffinityClass: dc1")),
	}}
}

func classChoiceStep() step {
	return step{"A user chooses a class or gets the default", []action{
		change("This application names dc2 in its values.",
			"kubectl apply -f release-cache.yaml", shows("cache created")),
		change("This application, in the child tenant, names no class.",
			"kubectl apply -f release-site.yaml", shows("site created")),
		observe("The webhook derived the class label and the node selector for both.",
			"kubectl get helmreleases -A -o custom-columns-file=chosen.columns \\\n"+
				"  -l 'apps.cozystack.io/application.name in (cache,site)'",
			rows(2), shows("tenant-acme       cache   dc2", "explicit", "tenant-acme-lab   site    dc1", "default")),
		observe("The first application runs in dc2.",
			"kubectl get pods -n tenant-acme -o custom-columns-file=where.columns", rows(2, "cache-", " dc2-")),
		observe("The second runs in dc1, the default.",
			"kubectl get pods -n tenant-acme-lab -l app=site \\\n  -o custom-columns-file=where.columns", rows(3, "site-", " dc1-")),
		change("A class that the tenant may not use is denied. The message lists the allowed classes.",
			"kubectl apply -f release-far.yaml", shows("(Forbidden)", dc3NotAllowed, "only dc1 and dc2")).exits(1),
	}}
}

func allowedClassesStep() step {
	return step{"Every Pod of a tenant stays inside its allowed classes", []action{
		change("A bare Pod belongs to no application, but the tenant's classes still apply. This one is denied because it could run on any node.",
			"kubectl create -f pod-stray.yaml",
			shows("(Forbidden)", outsideAllowed)).exits(1),
		change("A bare Pod that selects dc1 is admitted.",
			`kubectl run kept -n tenant-acme --image=example.com/kept:1 \
  --overrides '{"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}'`, shows("created")),
	}}
}

func twoZoneClassStep() step {
	return step{"A class can span both datacenters by using node affinity", []action{
		change("A node selector cannot express \"dc1 or dc2\", but node selector terms can.",
			"kubectl apply -f class-dc12.yaml", shows("dc12 created")),
		change("This operator's resource has no nodeSelector field, so the chart passes the class as node affinity.",
			"kubectl apply -f release-orders.yaml", shows("orders created")),
		observe("The webhook proves that the Pods' affinity matches only nodes in the class.",
			"kubectl get pods -n shop -l cnpg.io/cluster=orders \\\n  -L apps.cozystack.io/affinity-class", rows(4, "orders-", " dc12")),
	}}
}

func classChangeStep() step {
	return step{"A running application changes its class", []action{
		change("Move the cache application from dc2 to dc1.",
			`kubectl patch helmrelease cache -n tenant-acme --type merge \
  -p '{"spec":{"values":{"affinityClass":"dc1"}}}'`, shows("patched")),
		observe("Its Pods are replaced one by one. Until the release is ready again, Pods in the previous class are admitted too.",
			"kubectl get pods -n tenant-acme -l app=cache \\\n  -o custom-columns-file=where.columns", rows(2, "cache-", "Running", " dc1-")),
		observe("No Pod was denied during the move.",
			"kubectl get events -n tenant-acme --field-selector reason=FailedCreate", shows("No resources found")),
	}}
}

func classInUseStep() step {
	return step{"A class that is in use cannot be deleted", []action{
		change("The database and the tenant still use dc2. The error counts them.",
			"kubectl delete affinityclass dc2", shows("(Conflict)", "run affinityctl classes dc2 -o wide"), lacks("shop/db"), lacks("acme")).exits(1),
		observe("That command lists them.", "affinityctl classes dc2 -o wide", shows("shop/db", "acme")),
	}}
}

// tenantChart is the path of the tenant chart, relative to the manifests directory.
const tenantChart = "../../../../charts/tenant"
