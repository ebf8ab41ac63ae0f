kubectl create namespace reports
kubectl label --overwrite node dc3-batch-2 pool=batch-large
kubectl apply -f config/samples/team-pool.yaml
restrict reports batch batch
deploy reports render
kubectl create cronjob nightly -n reports --image=nginx --schedule='0 3 29 2 *'
kubectl annotate cronjob nightly -n reports affinity.cozystack.io/class=batch
