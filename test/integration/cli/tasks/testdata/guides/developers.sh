zone_class east dc1
zone_class west dc2
govern retail east east,west
kubectl create rolebinding developer -n retail --clusterrole=edit --user=developer
deploy retail cart
